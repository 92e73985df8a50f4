import { Link } from '../components/Link';
import { Page } from '../components/Page';

export default function NotFound() {
  return (
    <Page title="Not found">
      <h1>This page does not exist</h1>
      <Link href="/" className="underline">
        Go to the catalogue
      </Link>
    </Page>
  );
}
