import { OrderCard } from '../components/OrderCard';
import { Page } from '../components/Page';
import { Problem } from '../components/Problem';
import { SignedIn } from '../components/SignedIn';
import { useOnline } from '../lib/useOnline';
import { api } from '../store/api';

export default function Orders() {
  return (
    <Page title="Orders">
      <h1>Your orders</h1>
      <SignedIn>{(user) => <History user={user.id} />}</SignedIn>
    </Page>
  );
}

function History({ user }: { user: string }) {
  // A worker writes the receipt a moment after the order, so the page asks again until it has all.
  const known = api.endpoints.history.useQueryState(user).currentData;
  const isComplete = known?.every((order) => order.notices.items.length > 0);
  const pollingInterval = useOnline() && !isComplete ? 1000 : 0;
  const { currentData: orders, error } = api.useHistoryQuery(user, { pollingInterval });
  return (
    <>
      <Problem error={error} />
      {orders?.length === 0 && <p>You have not ordered anything yet.</p>}
      {orders?.map((order) => (
        <OrderCard key={order.id} order={order}>
          {order.notices.items.length === 0 && <p className="text-stone-600">We are writing your receipt…</p>}
          {order.notices.items.map(({ id, text }) => (
            <p key={id} className="rounded-lg bg-emerald-50 px-3 py-2 text-emerald-900">
              {text}
            </p>
          ))}
        </OrderCard>
      ))}
    </>
  );
}
