import { Link } from '../components/Link';
import { Page } from '../components/Page';
import { Picture } from '../components/Picture';
import { price } from '../lib/product';
import { useOnline } from '../lib/useOnline';
import { useAppDispatch, useAppSelector } from '../store';
import { changeQuantity, totalOf } from '../store/cart';

export default function Cart() {
  const dispatch = useAppDispatch();
  const lines = useAppSelector((state) => state.cart.lines);
  const isOnline = useOnline();
  return (
    <Page title="Cart">
      <h1>Your cart</h1>
      {lines.length === 0 && <p>Your cart is empty.</p>}
      <ul className="grid max-w-2xl gap-3">
        {lines.map(({ product, quantity }) => {
          const button = (text: string, label: string, by: number) => (
            <button
              type="button"
              className="quiet-button"
              aria-label={`${label} ${product.name}`}
              onClick={() => dispatch(changeQuantity(product, by))}
            >
              {text}
            </button>
          );
          return (
            <li key={product.id} className="card grid grid-cols-[5rem_1fr_auto] items-center gap-4">
              <Picture product={product} />
              <div className="grid gap-2">
                <p className="font-medium">{product.name}</p>
                <p className="flex items-center gap-3">
                  {button('−', 'One less', -1)} {quantity} {button('+', 'One more', 1)}
                </p>
              </div>
              <p>{price(product.priceCents * quantity)}</p>
            </li>
          );
        })}
      </ul>
      {lines.length > 0 && (
        <div className="flex max-w-2xl items-center justify-between">
          <p className="text-xl">Total: {price(totalOf(lines))}</p>
          {isOnline && (
            <Link href="/checkout" className="button">
              Check out
            </Link>
          )}
        </div>
      )}
    </Page>
  );
}
