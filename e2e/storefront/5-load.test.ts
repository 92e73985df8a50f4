// Requests at a fixed rate, while the shop is released, loses its primary and has a node drained.
// These disturbances are spread evenly over the run, whose duration is `ORLOP_STOREFRONT_MINUTES`, 30 by default.
// No request is repeated, and one without an answer after 15 s has failed.
//
// The shop, Kubernetes and the customers share one machine, and a disturbance needs processors too. A shop that is
// already full would only show the speed of that machine. So the customers first try twice their rate, and the run
// has half of the rate at which they got successful answers. A shop that is too slow for that trial fails.

import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, test } from '@playwright/test';
import { edgeAddress, figure, kubectl, primary, release, waitUntilReady } from './cluster';
import { type Answer, Customer } from './customer';

const MILLIS = Number(process.env.ORLOP_STOREFRONT_MINUTES ?? 30) * 60_000;
/** Each customer sends at most one request a second, so this is also the highest rate. */
const CUSTOMERS = Number(process.env.ORLOP_STOREFRONT_RATE ?? 100);
/** Time for which the rate is tried. The same time before it lets Node.js compile the services. */
const TRIAL_MILLIS = 40_000;
/** Successful requests per second and customer that the trial must reach. Fewer would hardly meet a disturbance. */
const TRIAL_RATE_MIN = 0.2;

interface Product {
  id: string;
  slug: string;
}

interface Shopper {
  customer: Customer;
  /** The orders that the shop has confirmed. */
  orders: string[];
}

test('the shop answers during releases, a failover and a drain', async () => {
  test.setTimeout(MILLIS + 20 * 60_000);
  await waitUntilReady();
  const edge = await edgeAddress();
  const customers: Shopper[] = [];
  while (customers.length < CUSTOMERS)
    customers.push({ customer: await new Customer(edge, { keepAlive: true }).signUp(), orders: [] });
  const products = (await customers[0]?.customer.all<Product>('products')) ?? [];

  const under = (rate: number, work: (load: Load) => Promise<void>) =>
    new Load(products).run(customers, rate, work);
  const tryTwiceTheRate = () => under(2 * CUSTOMERS, () => pause(TRIAL_MILLIS));
  await tryTwiceTheRate();
  const trial = await tryTwiceTheRate();
  figure('load.trial', trial.rate.toFixed(1), `of ${2 * CUSTOMERS} requests/s`);
  expect(trial.rate).toBeGreaterThan(TRIAL_RATE_MIN * CUSTOMERS);
  // A full shop may answer late, but must answer.
  expect(trial.failed / trial.millis.length).toBeLessThan(0.01);
  const { millis, failed, seconds, rate } = await under(trial.rate / 2, disturb);

  figure('load.duration', (seconds / 60).toFixed(1), 'min');
  figure('load.rate', rate.toFixed(1), 'requests/s');
  figure('load.failed', `${failed} of ${millis.length}`, 'requests');
  figure('load.succeeded', (100 - (100 * failed) / millis.length).toFixed(3), '%');
  for (const rank of [50, 99]) figure(`load.p${rank}`, percentile(millis, rank), 'ms');
  for (const { customer, orders } of customers) {
    expect((await customer.refresh()).status).toBe(200);
    await customer.expectReceipts(orders);
  }
  // The target is 99.99 %. This is what the architecture asks for.
  expect(failed / millis.length).toBeLessThan(0.001);
});

/** The requests of all customers at one rate, and their results. */
class Load {
  phase = 'trial';
  /** For each request, the time from when it was due to its answer. */
  readonly millis: number[] = [];
  private readonly failures = new Map<string, number>();
  seconds = 0;
  private isRunning = true;

  constructor(private readonly products: Product[]) {}

  get failed(): number {
    return [...this.failures.values()].reduce((sum, count) => sum + count, 0);
  }

  /** Successful requests per second. */
  get rate(): number {
    return (this.millis.length - this.failed) / this.seconds;
  }

  /** Sends requests until the work has ended. */
  async run(shoppers: Shopper[], rate: number, work: (load: Load) => Promise<void>): Promise<this> {
    const began = Date.now();
    const interval = (1000 * shoppers.length) / rate;
    const shopping = shoppers.map((shopper, index) =>
      this.shop(shopper, index, began + (1000 * index) / rate, interval),
    );
    await Promise.all([...shopping, work(this).finally(() => (this.isRunning = false))]);
    this.seconds = (Date.now() - began) / 1000;
    console.log(`${this.failed} of ${this.millis.length} requests have failed`, this.failures);
    return this;
  }

  /** A customer who has waited for an answer catches up. */
  private async shop({ customer, orders }: Shopper, firstRound: number, due: number, interval: number) {
    for (let round = firstRound; ; round++) {
      for (const [name, send] of visit(customer, this.products, round, orders)) {
        await pause(Math.max(0, due - Date.now()));
        if (!this.isRunning) return;
        const answer = await send();
        this.millis.push(Math.round(Date.now() - due));
        due += interval;
        if (succeeded(answer)) continue;
        const failure = `${this.phase}: ${name}: ${answer.status} ${answer.body.replace(/[0-9a-f]{32}/, '').slice(0, 120)}`;
        this.failures.set(failure, (this.failures.get(failure) ?? 0) + 1);
      }
    }
  }
}

async function disturb(load: Load): Promise<void> {
  const began = Date.now();
  const phases = Object.entries(PHASES);
  for (const [index, [name, disturbance]] of phases.entries()) {
    const [failedBefore, sentBefore] = [load.failed, load.millis.length];
    load.phase = name;
    await disturbance();
    await waitUntilReady();
    await pause(Math.max(0, began + (MILLIS * (index + 1)) / phases.length - Date.now()));
    const ofPhase = load.millis.slice(sentBefore);
    const times = `p50 ${percentile(ofPhase, 50)} ms, p99 ${percentile(ofPhase, 99)} ms`;
    console.log(`${name}: ${load.failed - failedBefore} of ${ofPhase.length} requests have failed, ${times}`);
  }
}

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
