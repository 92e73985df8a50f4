import { Router } from 'express';
import { HttpError, userOf } from 'service-kit';
import * as z from 'zod';
import { type Api, anonymous, type Product, unless } from './api';
import { type Line, readSession, writeSession } from './sessions';

const Lines = z.array(z.object({ product: z.uuid(), quantity: z.int().min(1).max(99) })).max(50);
const Checkout = z.object({
  address: z.string().trim().min(1, 'Please enter your address.').max(500),
  /** The browser repeats a checkout with the same key if it got no answer. The API then makes one order. */
  key: z.uuid(),
  /** The total that the customer has seen. Without it, a program accepts today's prices. */
  seenCents: z.int().optional(),
});

export function cartRoutes(api: Api): Router {
  return Router()
    .get('/api/cart', async (request, response) => {
      const { lines } = await readSession(request);
      response.set('cache-control', 'no-store').json(await withProducts(lines));
    })
    .put('/api/cart', async (request, response) => {
      await writeSession(request, response, { lines: Lines.parse(request.body) });
      response.json({});
    })
    .post('/api/cart/checkout', async (request, response) => {
      const customer = await userOf(request);
      const { address, key, seenCents } = Checkout.parse(request.body);
      const { lines, ordered } = await readSession(request);
      if (ordered?.key === key) return void response.status(201).json({ id: ordered.id });
      const items = (await withProducts(lines)).map(({ product, quantity }) => ({
        product: product.id,
        name: product.name,
        priceCents: product.priceCents,
        quantity,
      }));
      if (items.length === 0) throw new HttpError(409, 'Your cart is empty.');
      const totalCents = items.reduce((sum, item) => sum + item.priceCents * item.quantity, 0);
      if (seenCents !== undefined && seenCents !== totalCents) {
        throw new HttpError(409, 'The total has changed, so nothing was ordered. Please check it again.');
      }
      const order = { customer, address, totalCents, items };
      const { id } = await api<{ id: string }>('/orders', order, `${customer}-${key}`);
      await writeSession(request, response, { lines: [], ordered: { key, id } });
      response.status(201).json({ id });
    });
}

/** Adds today's names and prices, which the API reads from its cache. Deleted products are left out. */
async function withProducts(lines: Line[]): Promise<{ product: Product; quantity: number }[]> {
  const read = async ({ product: id, quantity }: Line) => {
    const product = await anonymous<Product>(`/products/${id}`).catch(unless(404));
    return product ? [{ product, quantity }] : [];
  };
  return (await Promise.all(lines.map(read))).flat();
}
