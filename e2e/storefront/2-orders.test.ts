import { randomBytes, randomUUID } from 'node:crypto';
import { expect, test } from '@playwright/test';
import { edgeAddress, kubectl } from './cluster';
import { Customer } from './customer';

async function withFullCart(): Promise<[Customer, string]> {
  const customer = await new Customer(await edgeAddress()).signUp();
  const [{ id } = { id: '' }] = await customer.all<{ id: string }>('products');
  expect((await customer.fillCart([id])).status).toBe(200);
  return [customer, id];
}

test('one trace id follows an order through the seven steps', async () => {
  const [customer] = await withFullCart();
  const trace = randomBytes(16).toString('hex');
  const traceparent = `00-${trace}-${randomBytes(8).toString('hex')}-01`;
  expect((await customer.checkOut(randomUUID(), { traceparent })).status).toBe(201);

  const lines = async (component: string) => {
    const logs = await kubectl(
      'logs',
      '--tail=-1',
      '--since=5m',
      '-l',
      `app.kubernetes.io/name=${component}`,
    );
    return logs.split('\n').flatMap((line) => (line.includes(trace) ? [JSON.parse(line)] : []));
  };
  const steps: Record<string, [string, object]> = {
    edge: ['edge', { span_name: 'POST cart/cart' }],
    service: ['cart', { span_name: 'POST /api/cart/checkout' }],
    cache: ['cart', { span_name: 'read the cache' }],
    database: ['api', { sql: expect.stringMatching(/insert into .*order/is) }],
    'cache write': ['cart', { span_name: 'write the cache' }],
    queue: ['notices', { span_name: 'process notices' }],
    response: ['edge', { uri: '/api/cart/checkout', status: 201 }],
    stream: ['api', { span_name: 'send purchases' }],
  };
  for (const [step, [component, fields]] of Object.entries(steps)) {
    const expected = expect.objectContaining({ trace_id: trace, ...fields });
    await expect.poll(() => lines(component), { message: step }).toContainEqual(expected);
  }
});

test('a repeated checkout makes one order, and nobody can choose a price or read the orders of others', async () => {
  const [customer, product] = await withFullCart();
  const key = randomUUID();
  const first = await customer.checkOut(key);
  expect((await customer.checkOut(key)).body).toBe(first.body);
  await customer.fillCart([product]);
  expect((await customer.checkOut(key)).body).toBe(first.body);
  const orders = await customer.all<{ id: string; customer: string }>('orders');
  expect(orders).toHaveLength(1);

  const cheap = { customer: orders[0]?.customer, address: 'x', totalCents: 1 };
  expect((await customer.signedIn('POST', '/api/orders', cheap)).status).toBe(403);
  const [other] = await withFullCart();
  expect(await other.all('orders')).toEqual([]);
  expect((await other.send('POST', '/api/cart/checkout', { address: 'x', key })).status).toBe(401);
  expect((await other.send('POST', '/jobs/notice', {})).status).toBeGreaterThanOrEqual(404);
});
