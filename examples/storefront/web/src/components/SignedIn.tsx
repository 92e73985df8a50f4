import type { ReactNode } from 'react';
import { useAppSelector } from '../store';
import type { Session } from '../store/session';
import { SignInForm } from './SignInForm';

/** Shows its content to a user, and the sign-in to a guest. */
export function SignedIn({ children }: { children: (user: NonNullable<Session['user']>) => ReactNode }) {
  const user = useAppSelector((state) => state.session.user);
  if (user === undefined) return null;
  return user ? children(user) : <SignInForm />;
}
