import { type FormEvent, useState } from 'react';
import { useAppDispatch } from '../store';
import { signIn } from '../store/session';
import { Link } from './Link';
import { PasswordField } from './PasswordField';
import { Problem } from './Problem';

export function SignInForm() {
  const dispatch = useAppDispatch();
  const [isNew, setNew] = useState(false);
  const [error, setError] = useState<Error>();

  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    const { email, password } = Object.fromEntries(new FormData(event.currentTarget));
    dispatch(signIn(isNew ? 'sign-up' : 'login', String(email), String(password))).catch(setError);
  }

  return (
    <form method="post" onSubmit={submit} className="card grid w-full max-w-md gap-4">
      <label>
        Email
        <input name="email" type="email" autoComplete="email" required className="field" />
      </label>
      <PasswordField label="Password" isNew={isNew} />
      <Problem error={error} />
      <button type="submit" className="button">
        {isNew ? 'Create an account' : 'Sign in'}
      </button>
      <button type="button" className="cursor-pointer underline" onClick={() => setNew(!isNew)}>
        {isNew ? 'I have an account' : 'I am new here'}
      </button>
      <Link href="/forgotten-password" className="text-center underline">
        I forgot my password
      </Link>
    </form>
  );
}
