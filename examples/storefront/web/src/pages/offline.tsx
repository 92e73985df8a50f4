import { Catalogue } from '../components/Catalogue';
import { Page } from '../components/Page';
import { useAppSelector } from '../store';

/** The service worker shows this for every page that needs the server. */
export default function Offline() {
  const products = useAppSelector((state) => state.catalogue);
  return (
    <Page title="Catalogue">
      <Catalogue products={products} />
    </Page>
  );
}
