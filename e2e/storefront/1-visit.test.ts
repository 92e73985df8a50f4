// One visit with Chromium, with screenshots of each page in target/soak/storefront.

import AxeBuilder from '@axe-core/playwright';
import { expect, type Page, test } from '@playwright/test';
import { button, launch, link, open, order, signIn, visit, writeReview } from './browser';
import { ADMIN, edgeAddress } from './cluster';
import { Customer } from './customer';

/** Checks the accessibility and the width of the page, on a narrow and on a wide screen. */
async function inspect(page: Page, name: string): Promise<void> {
  for (const [form, width] of Object.entries({ narrow: 375, wide: 1280 })) {
    await page.setViewportSize({ width, height: 900 });
    await page.screenshot({ path: test.info().outputPath(`${name}-${form}.png`), fullPage: true });
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(width);
  }
  const { violations } = await new AxeBuilder({ page }).analyze();
  expect(violations.filter(({ impact }) => impact === 'serious' || impact === 'critical')).toEqual([]);
}

test('the first HTML has the products, and the edge stores and compresses it', async () => {
  const visitor = new Customer(await edgeAddress());
  const { body } = await visitor.send('GET', '/?search=teapot');
  const markup = body.replace(/<script.*?<\/script>/gs, '');
  expect(markup).toContain('Night watch teapot');
  expect(markup).not.toContain('Harbour mug');
  const headers = async () =>
    (await visitor.send('GET', '/', undefined, { 'accept-encoding': 'gzip' })).headers;
  await expect.poll(headers).toMatchObject({ 'cache-status': 'orlop-edge; hit', 'content-encoding': 'gzip' });
});

test('a customer browses, orders, writes a review, goes offline and comes back', async () => {
  await using browser = await launch();
  const errors: string[] = [];
  const page = await visit(browser, errors);
  // Text of users must stay text.
  const address = `<b>Quay</b> & 'Sons' ${Date.now()}`;
  const review = `<img src=x onerror=alert(1)> keeps tea warm ${Date.now()}`;

  await open(page, '/');
  await inspect(page, 'catalogue');
  await page.getByLabel('Search').fill('green bowl');
  await expect(page.getByRole('listitem')).toHaveCount(1);
  await button(page, 'Add Kelp bowl').click();
  await page.getByLabel('Search').fill('');
  await link(page, 'Harbour mug').click();
  await button(page, 'Add to cart').click();
  await link(page, 'Cart (2)').click();
  await button(page, 'One more Harbour mug').click();
  await inspect(page, 'cart');
  await link(page, 'Check out').click();
  await expect(page.getByLabel('Email')).toBeVisible();
  await inspect(page, 'sign-in');
  const account = await signIn(page);
  await inspect(page, 'checkout');
  await expect(await order(page, address)).toContainText('your order of €60.00');
  await inspect(page, 'orders');

  await button(page, 'Sign out').click();
  await signIn(page, account);
  // The recommendation has come through Kafka and the Python service.
  await expect(async () => {
    await open(page, '/products/harbour-mug');
    await expect(page.getByText('Often bought together')).toBeVisible({ timeout: 1000 });
  }).toPass({ timeout: 120_000, intervals: [5000] });
  await writeReview(page, review);
  await inspect(page, 'product');

  await page.waitForFunction(() => navigator.serviceWorker.controller);
  await page.context().setOffline(true);
  await open(page, '/');
  await expect(page.getByText('You are offline')).toBeVisible();
  await button(page, 'Add Fog vase').click();
  await inspect(page, 'offline');
  await link(page, 'Cart (1)').click();
  await expect(page.getByText('Total: €42.00')).toBeVisible();
  await page.context().setOffline(false);
  const stored = () => page.evaluate(async () => (await fetch('/api/cart')).json());
  await expect.poll(stored).toMatchObject([{ product: { name: 'Fog vase' }, quantity: 1 }]);
  await expect(await order(page, `Second ${Date.now()}`)).toContainText('€42.00');

  const staff = await visit(browser, errors);
  await open(staff, '/staff');
  await signIn(staff, ADMIN);
  const toShip = staff.getByRole('article').filter({ hasText: address });
  await expect(toShip).toBeVisible();
  await inspect(staff, 'staff');
  await toShip.getByRole('button').click();
  await expect(toShip).toBeHidden();
  await staff.getByLabel('Coral planter').fill('31.50');
  await staff.getByLabel('Coral planter').press('Enter');
  await expect(button(staff, 'Saved')).toBeVisible();
  await expect(async () => {
    await open(page, '/orders');
    await expect(page.getByText(`Your parcel is on its way to ${address}`)).toBeVisible({ timeout: 3000 });
    await open(page, '/products/coral-planter');
    await expect(page.getByText('€31.50')).toBeVisible({ timeout: 1000 });
  }).toPass({ timeout: 60_000 });
  expect(errors).toEqual([]);
});
