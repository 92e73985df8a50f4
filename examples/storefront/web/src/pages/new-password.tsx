import { useRouter } from 'next/router';
import { type FormEvent, useState } from 'react';
import { Link } from '../components/Link';
import { Page } from '../components/Page';
import { PasswordField } from '../components/PasswordField';
import { Problem } from '../components/Problem';
import { HttpError } from '../lib/http';
import { useAppDispatch } from '../store';
import { resetPassword } from '../store/session';

/** The target of the link in a mail, which has the token after `#`. */
export default function NewPassword() {
  const dispatch = useAppDispatch();
  const router = useRouter();
  const [error, setError] = useState<Error>();

  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    const password = String(new FormData(event.currentTarget).get('password'));
    dispatch(resetPassword(location.hash.slice(1), password)).then(
      () => router.replace('/sign-in'),
      (cause) => {
        const isRefused = cause instanceof HttpError && cause.status === 422;
        setError(isRefused ? new Error('This link has expired or was used. Please get a new one.') : cause);
      },
    );
  }

  return (
    <Page title="New password">
      <h1>Choose a new password</h1>
      <form method="post" onSubmit={submit} className="card grid w-full max-w-md gap-4">
        <PasswordField label="New password" isNew />
        <Problem error={error} />
        <button type="submit" className="button">
          Save
        </button>
        <Link href="/forgotten-password" className="text-center underline">
          Get a new link
        </Link>
      </form>
    </Page>
  );
}
