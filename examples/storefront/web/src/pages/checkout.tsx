import { useRouter } from 'next/router';
import { type FormEvent, useState } from 'react';
import { Page } from '../components/Page';
import { Problem } from '../components/Problem';
import { SignedIn } from '../components/SignedIn';
import { useAppDispatch } from '../store';
import { checkOut } from '../store/cart';

export default function Checkout() {
  const dispatch = useAppDispatch();
  const router = useRouter();
  const [state, setState] = useState<'editing' | 'sending' | Error>('editing');

  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    setState('sending');
    const address = String(new FormData(event.currentTarget).get('address'));
    dispatch(checkOut(address)).then(() => router.push('/orders'), setState);
  }

  return (
    <Page title="Checkout">
      <h1>Checkout</h1>
      <SignedIn>
        {() => (
          <form onSubmit={submit} className="card grid w-full max-w-md gap-4">
            <label>
              Address
              <textarea
                name="address"
                autoComplete="street-address"
                required
                maxLength={500}
                className="field"
              />
            </label>
            {state instanceof Error && <Problem error={state} />}
            <button type="submit" className="button" disabled={state === 'sending'}>
              Place the order
            </button>
          </form>
        )}
      </SignedIn>
    </Page>
  );
}
