import type { ReactNode } from 'react';
import { price } from '../lib/product';
import type { Order } from '../store/api';
import { Items } from './Items';

export function OrderCard({ order, children }: { order: Order; children: ReactNode }) {
  const time = new Date(order.createdAt).toLocaleString('en', { dateStyle: 'medium', timeStyle: 'short' });
  return (
    <article className="card wrap-anywhere grid max-w-2xl gap-3 whitespace-pre-line">
      <div className="flex items-center justify-between gap-4">
        <p className="font-medium">{time}</p>
        <p className="rounded-full bg-stone-100 px-3 py-1 text-sm capitalize">{order.state}</p>
      </div>
      <Items items={order.items.items} />
      <p className="flex justify-between gap-4 border-stone-200 border-t pt-3">
        <span className="text-stone-600">{order.address}</span>
        <strong className="shrink-0">{price(order.totalCents)}</strong>
      </p>
      {children}
    </article>
  );
}
