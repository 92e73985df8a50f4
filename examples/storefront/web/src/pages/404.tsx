import { CatalogueLink } from '../components/Link';
import { Page } from '../components/Page';

export default function NotFound() {
  return (
    <Page title="Not found">
      <h1>This page does not exist</h1>
      <CatalogueLink />
    </Page>
  );
}
