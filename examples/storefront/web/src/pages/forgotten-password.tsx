import { type FormEvent, useState } from 'react';
import { Page } from '../components/Page';
import { Problem } from '../components/Problem';
import { request } from '../lib/http';

/** Asks for a mail with a link to the page `new-password`. The answer does not tell who has an account. */
export default function ForgottenPassword() {
  const [state, setState] = useState<'editing' | 'sent' | Error>('editing');

  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    const email = new FormData(event.currentTarget).get('email');
    request('POST', '/api/auth/forgot-password', { email }).then(() => setState('sent'), setState);
  }

  return (
    <Page title="Forgotten password">
      <h1>Forgotten password</h1>
      {state === 'sent' ? (
        <p role="status">If this address has an account, a mail with a link is on its way.</p>
      ) : (
        <form method="post" onSubmit={submit} className="card grid w-full max-w-md gap-4">
          <label>
            Email
            <input name="email" type="email" autoComplete="email" required className="field" />
          </label>
          {state instanceof Error && <Problem error={state} />}
          <button type="submit" className="button">
            Send a link
          </button>
        </form>
      )}
    </Page>
  );
}
