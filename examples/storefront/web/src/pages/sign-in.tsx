import { CatalogueLink } from '../components/Link';
import { Page } from '../components/Page';
import { SignedIn } from '../components/SignedIn';

export default function SignIn() {
  return (
    <Page title="Sign in">
      <h1>Your account</h1>
      <SignedIn>
        {() => (
          <p>
            You are signed in. <CatalogueLink />
          </p>
        )}
      </SignedIn>
    </Page>
  );
}
