import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, test } from '@playwright/test';
import { button, launch, open, signIn, visit } from './browser';
import { edgeAddress, figure, primary, waitUntilReady, zone } from './cluster';
import { Customer } from './customer';

const CUT_MILLIS = 60_000;
const CUSTOMERS = 6;
/** Time that a customer takes between two orders. */
const THINK_MILLIS = 500;

test('a cut zone with the primary loses no order, no receipt and no sign-in', async () => {
  await waitUntilReady();
  const number = (await primary()).node.slice(-1);
  const edge = await edgeAddress();
  await using browser = await launch();
  const page = await visit(browser, []);
  await open(page, '/sign-in');
  await signIn(page);

  const customers = await Promise.all(
    Array.from({ length: CUSTOMERS }, () => new Customer(edge, { patienceMillis: 5000 }).signUp()),
  );
  const products =
    (await customers[0]?.all<{ id: string }>('products'))?.slice(0, 2).map(({ id }) => id) ?? [];
  const times: number[] = [];
  let isShopping = true;
  const shop = async (customer: Customer) => {
    const orders: string[] = [];
    for (let key = randomUUID(); isShopping; await pause(THINK_MILLIS)) {
      const refreshed = await customer.refresh();
      expect(refreshed.status, 'nobody is signed out').not.toBe(401);
      if (refreshed.status !== 200 || (await customer.fillCart(products)).status !== 200) continue;
      const answer = await customer.checkOut(key);
      expect(answer.status, 'nobody is signed out').not.toBe(401);
      if (answer.status !== 201) continue;
      orders.push(JSON.parse(answer.body).id);
      times.push(Date.now());
      key = randomUUID();
    }
    return orders;
  };
  const ordersArrive = async () => {
    const enough = times.length + 5 * CUSTOMERS;
    await expect.poll(() => times.length, { timeout: 180_000 }).toBeGreaterThan(enough);
  };
  const cut = async () => {
    await ordersArrive();
    await zone('cut', number);
    // The page needs a new access token during the outage. Its errors are expected.
    const reloaded = page.goto('/orders').catch((error) => console.log(`in the outage: ${error}`));
    await pause(CUT_MILLIS).finally(() => zone('heal', number));
    await reloaded;
    await waitUntilReady();
    await ordersArrive();
  };
  const shopping = Promise.all(customers.map(shop));
  const cutting = cut().finally(() => (isShopping = false));
  await Promise.allSettled([shopping, cutting]);
  const [orders] = await Promise.all([shopping, cutting]);

  for (const [index, customer] of customers.entries()) {
    expect((await customer.refresh()).status).toBe(200);
    await customer.expectReceipts(orders[index] ?? []);
  }
  await open(page, '/orders');
  await expect(page.getByText('You have not ordered anything yet')).toBeVisible();
  await expect(button(page, 'Sign out')).toBeVisible();
  const gaps = times.slice(1).map((time, index) => time - (times[index] ?? time));
  figure('zone.acknowledged', times.length, 'orders');
  figure('zone.longest-time-without-an-order', (Math.max(...gaps) / 1000).toFixed(1), 's');
});
