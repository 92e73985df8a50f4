import type { FormEvent } from 'react';
import { OrderCard } from '../components/OrderCard';
import { Page } from '../components/Page';
import { Problem } from '../components/Problem';
import { SignedIn } from '../components/SignedIn';
import type { Product } from '../lib/product';
import { api } from '../store/api';

export default function Staff() {
  return (
    <Page title="Staff">
      <h1>Staff</h1>
      <SignedIn>
        {(user) =>
          user.isStaff ? (
            <div className="grid items-start gap-10 lg:grid-cols-[3fr_2fr]">
              <OpenOrders />
              <Prices />
            </div>
          ) : (
            <p>This page is only for the staff.</p>
          )
        }
      </SignedIn>
    </Page>
  );
}

function OpenOrders() {
  const { data: orders, error } = api.useOpenOrdersQuery();
  const [ship, shipping] = api.useShipMutation();
  return (
    <section className="grid gap-4">
      <h2>Orders to ship</h2>
      <Problem error={error ?? shipping.error} />
      {orders?.length === 0 && <p>All orders are shipped.</p>}
      {orders?.map((order) => (
        <OrderCard key={order.id} order={order}>
          <button type="button" className="button justify-self-start" onClick={() => ship(order.id)}>
            Mark as shipped
          </button>
        </OrderCard>
      ))}
    </section>
  );
}

function Prices() {
  const { data: products, error } = api.useProductsQuery();
  return (
    <section className="grid gap-4">
      <h2>Prices in euros</h2>
      <Problem error={error} />
      {products?.map((product) => (
        <PriceForm key={product.id} product={product} />
      ))}
    </section>
  );
}

function PriceForm({ product }: { product: Product }) {
  const [setPrice, { error, isSuccess }] = api.useSetPriceMutation();

  function submit(event: FormEvent<HTMLFormElement>) {
    event.preventDefault();
    setPrice({
      id: product.id,
      cents: Math.round(Number(new FormData(event.currentTarget).get('price')) * 100),
    });
  }

  return (
    <form onSubmit={submit} className="flex flex-wrap items-center gap-3">
      <label className="flex grow items-center justify-between gap-3">
        {product.name}
        <input
          name="price"
          type="number"
          min="0.01"
          step="0.01"
          required
          defaultValue={product.priceCents / 100}
          className="field mt-0 w-24"
        />
      </label>
      <button type="submit" className="quiet-button w-20">
        {isSuccess ? 'Saved' : 'Save'}
      </button>
      <Problem error={error} />
    </form>
  );
}
