import { type Product, price } from '../lib/product';
import { useAppDispatch } from '../store';
import { changeQuantity } from '../store/cart';
import { Link } from './Link';
import { Picture } from './Picture';

export function ProductGrid({ products }: { products: Product[] }) {
  const dispatch = useAppDispatch();
  return (
    <ul className="grid grid-cols-2 gap-x-4 gap-y-8 sm:gap-x-6 md:grid-cols-4">
      {products.map((product) => (
        <li key={product.id} className="flex flex-col justify-between gap-1">
          <Link href={`/products/${encodeURIComponent(product.slug)}`} className="hover:underline">
            <Picture product={product} />
            <span className="mt-3 block font-medium">{product.name}</span>
          </Link>
          <div className="flex items-center justify-between gap-2">
            <p className="text-stone-600">
              {price(product.priceCents)} <Rating product={product} />
            </p>
            <button
              type="button"
              className="quiet-button"
              aria-label={`Add ${product.name}`}
              onClick={() => dispatch(changeQuantity(product, 1))}
            >
              Add
            </button>
          </div>
        </li>
      ))}
    </ul>
  );
}

export function Rating({ product: { rating } }: { product: Product }) {
  if (!rating) return null;
  const stars = rating.stars.toFixed(1);
  return (
    <span role="img" aria-label={`${stars} of 5 stars`} className="whitespace-nowrap text-orange-800 text-sm">
      ★ {stars}
    </span>
  );
}
