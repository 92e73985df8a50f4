import { useRouter } from 'next/router';
import { type FormEvent, useState } from 'react';
import { Items } from '../components/Items';
import { CatalogueLink } from '../components/Link';
import { Page } from '../components/Page';
import { Problem } from '../components/Problem';
import { SignedIn } from '../components/SignedIn';
import { price } from '../lib/product';
import { useAppDispatch, useAppSelector } from '../store';
import { checkOut, totalOf } from '../store/cart';

export default function Checkout() {
  const dispatch = useAppDispatch();
  const router = useRouter();
  const lines = useAppSelector((store) => store.cart.lines);
  const total = totalOf(lines);
  const [state, setState] = useState<'editing' | 'sending' | Error>('editing');

  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    setState('sending');
    const address = String(new FormData(event.currentTarget).get('address'));
    dispatch(checkOut(address, total)).then(() => router.push('/orders'), setState);
  }

  // The button Back leads here after an order.
  if (lines.length === 0 && state !== 'sending') {
    return (
      <Page title="Checkout">
        <h1>Checkout</h1>
        <p>
          Your cart is empty. <CatalogueLink />
        </p>
      </Page>
    );
  }
  return (
    <Page title="Checkout">
      <h1>Checkout</h1>
      <SignedIn>
        {() => (
          <form onSubmit={submit} className="card grid w-full max-w-md gap-4">
            <Items items={lines.map(({ product, quantity }) => ({ ...product, quantity }))} />
            <p className="text-xl">Total: {price(total)}</p>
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
