import Head from 'next/head';
import { type ReactNode, useState } from 'react';
import { useOnline } from '../lib/useOnline';
import { useAppDispatch, useAppSelector } from '../store';
import { signOut } from '../store/session';
import { Link } from './Link';
import { Problem } from './Problem';

/** The frame of every page. */
export function Page({ title, children }: { title: string; children: ReactNode }) {
  const dispatch = useAppDispatch();
  const user = useAppSelector((state) => state.session.user);
  const pieces = useAppSelector((state) => state.cart.lines.reduce((sum, line) => sum + line.quantity, 0));
  const isOnline = useOnline();
  const [error, setError] = useState<Error>();
  return (
    <div className="mx-auto flex min-h-screen max-w-6xl flex-col gap-8 px-4 py-5 sm:px-8">
      <Head>
        <title>{`${title} · Orlop Pottery`}</title>
        <meta name="viewport" content="width=device-width, initial-scale=1" />
      </Head>
      <header className="flex flex-wrap items-center justify-between gap-x-8 gap-y-3">
        <Link href="/" className="font-display text-2xl text-sea">
          Orlop Pottery
        </Link>
        <nav className="flex flex-wrap items-center gap-x-5 gap-y-2">
          {user?.isStaff && <Link href="/staff">Staff</Link>}
          {user && <Link href="/orders">Orders</Link>}
          {user && (
            <button
              type="button"
              className="cursor-pointer"
              onClick={() => dispatch(signOut()).catch(setError)}
            >
              Sign out
            </button>
          )}
          {user === null && <Link href="/sign-in">Sign in</Link>}
          <Link href="/cart" className="button">
            Cart ({pieces})
          </Link>
        </nav>
      </header>
      {!isOnline && (
        <p role="status" className="rounded-xl bg-amber-100 px-4 py-3">
          You are offline. You can fill your cart now, and order when you are back.
        </p>
      )}
      <Problem error={error} />
      <main className="flex grow flex-col gap-8">{children}</main>
      <footer className="border-t border-stone-300 pt-4 text-sm text-stone-600">
        An example for Orlop. Nothing is charged, and nothing is shipped.
      </footer>
    </div>
  );
}
