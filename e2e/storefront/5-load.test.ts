// Requests at a fixed rate, while the shop is released, loses its primary and has a node drained.
// These disturbances are spread evenly over the run, whose duration is `ORLOP_STOREFRONT_MINUTES`, 30 by default.
// No request is repeated, and one without an answer after 15 s has failed.

import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, test } from '@playwright/test';
import { edgeAddress, figure, kubectl, primary, release, waitUntilReady } from './cluster';
import { type Answer, Customer } from './customer';

const MILLIS = Number(process.env.ORLOP_STOREFRONT_MINUTES ?? 30) * 60_000;
/** Each customer sends one request a second, so this is also the rate. */
const CUSTOMERS = Number(process.env.ORLOP_STOREFRONT_RATE ?? 100);

interface Product {
  id: string;
  slug: string;
}

test('the shop answers during releases, a failover and a drain', async () => {
  test.setTimeout(MILLIS + 20 * 60_000);
  await waitUntilReady();
  const edge = await edgeAddress();
  const customers: { customer: Customer; orders: string[] }[] = [];
  while (customers.length < CUSTOMERS)
    customers.push({ customer: await new Customer(edge, { keepAlive: true }).signUp(), orders: [] });
  const products = (await customers[0]?.customer.all<Product>('products')) ?? [];

  let phase = '';
  let isRunning = true;
  /** For each request, the time from when it was due to its answer. */
  const millis: number[] = [];
  const failures = new Map<string, number>();
  const failed = () => [...failures.values()].reduce((sum, count) => sum + count, 0);
  // A customer who has waited for an answer catches up.
  const shop = async ({ customer, orders }: (typeof customers)[number], index: number) => {
    let due = Date.now() + (index * 1000) / CUSTOMERS;
    for (let round = index; isRunning; round++) {
      for (const [name, send] of visit(customer, products, round, orders)) {
        await pause(Math.max(0, due - Date.now()));
        const answer = await send();
        millis.push(Date.now() - due);
        due += 1000;
        const failure = `${phase}: ${name}: ${answer.status} ${answer.body.replace(/[0-9a-f]{32}/, '').slice(0, 120)}`;
        if (!succeeded(answer)) failures.set(failure, (failures.get(failure) ?? 0) + 1);
        if (!isRunning) return;
      }
    }
  };
  const began = Date.now();
  const disturb = async () => {
    const phases = Object.entries(PHASES);
    for (const [index, [name, disturbance]] of phases.entries()) {
      const [failedBefore, sentBefore] = [failed(), millis.length];
      phase = name;
      await disturbance();
      await waitUntilReady();
      await pause(Math.max(0, began + (MILLIS * (index + 1)) / phases.length - Date.now()));
      const ofPhase = millis.slice(sentBefore);
      const times = `p50 ${percentile(ofPhase, 50)} ms, p99 ${percentile(ofPhase, 99)} ms`;
      console.log(`${name}: ${failed() - failedBefore} of ${ofPhase.length} requests have failed, ${times}`);
    }
  };
  await Promise.all([...customers.map(shop), disturb().finally(() => (isRunning = false))]);

  const seconds = (Date.now() - began) / 1000;
  console.log(failures);
  figure('load.duration', (seconds / 60).toFixed(1), 'min');
  figure('load.rate', (millis.length / seconds).toFixed(1), 'requests/s');
  figure('load.failed', `${failed()} of ${millis.length}`, 'requests');
  figure('load.succeeded', (100 - (100 * failed()) / millis.length).toFixed(3), '%');
  for (const rank of [50, 99]) figure(`load.p${rank}`, percentile(millis, rank), 'ms');
  for (const { customer, orders } of customers) {
    expect((await customer.refresh()).status).toBe(200);
    await customer.expectReceipts(orders);
  }
  // The target is 99.99 %. This is what the architecture asks for.
  expect(failed() / millis.length).toBeLessThan(0.001);
});

const PHASES = {
  'no disturbance': () => Promise.resolve(),
  'release of the frontend': () => release('web'),
  'release of the reviews': () => release('reviews'),
  'release of the API': () => release('api'),
  async failover() {
    const { pod } = await primary();
    await kubectl('delete', 'pod', pod);
  },
  // The volumes of the local cluster are on their nodes, so the data services wait until the node is back.
  async drain() {
    const drain = kubectl('drain', 'node-3', '--ignore-daemonsets', '--delete-emptydir-data', '--timeout=5m');
    await drain.finally(() => kubectl('uncordon', 'node-3'));
  },
};

const percentile = (values: number[], rank: number) =>
  values.toSorted((one, other) => one - other)[Math.floor((values.length * rank) / 100)] ?? 0;

const succeeded = ({ status, body }: Answer) =>
  status >= 200 && status < 300 && !body.startsWith('{"errors"');

/** The requests of one visit: a customer looks at five to twelve products, and orders one. */
function* visit(customer: Customer, products: Product[], round: number, orders: string[]) {
  type Step = [string, () => Promise<Answer>];
  const get = (name: string, path: string): Step => [name, () => customer.send('GET', path)];
  // The customers begin at different steps, so that they do not all order in the same second.
  for (let index = round % 8; index < 12; index++) {
    const { id, slug } = products[(round + index) % products.length] as Product;
    if (index % 2 === 0) yield get('catalogue', '/');
    yield get('product', `/products/${slug}`);
    yield get('module', '/modules/reviews/entry.js');
    yield get('reviews', `/api/reviews/${id}`);
    if (index < 10) continue;
    yield ['fill the cart', () => customer.fillCart([id])] as Step;
    yield get('read the cart', '/api/cart');
  }
  yield ['refresh', () => customer.refresh()] as Step;
  const checkOut = async () => {
    const answer = await customer.checkOut(randomUUID());
    if (answer.status === 201) orders.push(JSON.parse(answer.body).id);
    return answer;
  };
  yield ['checkout', checkOut] as Step;
  const query = '{ orders(limit: 5) { items { state notices(limit: 2) { items { text } } } } }';
  yield ['history', () => customer.signedIn('POST', '/api/graphql', { query })] as Step;
}
