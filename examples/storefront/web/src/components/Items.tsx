import { price } from '../lib/product';

export interface Item {
  id: string;
  name: string;
  quantity: number;
  priceCents: number;
}

/** What an order contains, before and after it is placed. */
export function Items({ items }: { items: Item[] }) {
  return (
    <ul>
      {items.map(({ id, name, quantity, priceCents }) => (
        <li key={id} className="flex justify-between gap-4">
          <span>
            {quantity} × {name}
          </span>
          <span>{price(quantity * priceCents)}</span>
        </li>
      ))}
    </ul>
  );
}
