// One visit with Chromium, with screenshots of each page in target/soak/storefront.

import AxeBuilder from '@axe-core/playwright';
import { expect, type Page, test } from '@playwright/test';
import { button, launch, link, open, order, signIn, visit, writeReview } from './browser';
import { ADMIN, edgeAddress, orlop } from './cluster';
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

test('a changed price needs a new consent, and the button Back makes no second order', async () => {
  await using browser = await launch();
  const [page, staff] = [await visit(browser, []), await visit(browser, [])];
  await open(staff, '/staff');
  await signIn(staff, ADMIN);
  const setPrice = async (euros: string) => {
    await open(staff, '/staff');
    await staff.getByLabel('Coral planter').fill(euros);
    await staff.getByLabel('Coral planter').press('Enter');
    await expect(button(staff, 'Saved')).toBeVisible();
  };
  await setPrice('18.00');
  await open(page, '/');
  await button(page, 'Add Coral planter').click();
  await open(page, '/checkout');
  await signIn(page);
  // The catalogue may come from the edge with an older price. A new page reads the cart with today's.
  await expect(async () => {
    await page.reload();
    await expect(page.getByText('Total: €18.00')).toBeVisible({ timeout: 3000 });
  }).toPass({ timeout: 60_000 });
  await expect(page.getByRole('listitem')).toHaveText(/1 × Coral planter/);

  await setPrice('99.00');
  await page.getByLabel('Address').fill('1 Quay\nPort');
  await button(page, 'Place the order').click();
  await expect(page.getByText('The total has changed')).toBeVisible();
  await expect(page.getByText('Total: €99.00')).toBeVisible();
  await button(page, 'Place the order').dblclick();
  await expect(page.getByRole('article')).toContainText('your order of €99.00');
  expect(await page.getByRole('article').innerText()).toContain('1 Quay\nPort');
  await page.goBack();
  await expect(page.getByText('Your cart is empty.')).toBeVisible();
  await open(page, '/orders');
  await expect(page.getByRole('article')).toHaveCount(1);
});

test('a customer who has forgotten the password chooses a new one', async () => {
  await using browser = await launch();
  const page = await visit(browser, []);
  await open(page, '/sign-in');
  const { email } = await signIn(page);
  await button(page, 'Sign out').click();
  await link(page, 'I forgot my password').click();
  await expect(button(page, 'Send a link')).toBeVisible();
  await page.getByLabel('Email').fill(email);
  await inspect(page, 'forgotten-password');
  await button(page, 'Send a link').click();

  // The shop has no mail server here, so the job becomes a dead letter.
  const token = async () => {
    const letter = await orlop('queue', 'peek', 'mails.dead', '--filter', email, '-o', 'json');
    return /token\W+?([\w-]+)/.exec(letter)?.[1];
  };
  await expect.poll(token, { timeout: 120_000, intervals: [3000] }).toBeDefined();
  await open(page, `/new-password#${await token()}`);
  await page.getByLabel('New password').fill('a new password');
  await inspect(page, 'new-password');
  await button(page, 'Save').click();
  await button(page, 'Sign out').click();
  await signIn(page, { email, password: 'a new password' });
});

test('the API searches, an unknown page leads back, and the explorer fits a telephone', async () => {
  await using browser = await launch();
  const page = await visit(browser, []);
  await open(page, '/no-such-page');
  await link(page, 'Go to the catalogue').click();
  // Only the API ignores accents and signs.
  await page.getByLabel('Search').fill('Téapot, night');
  await expect(page.getByRole('listitem')).toHaveText(/Night watch teapot/);

  await page.setViewportSize({ width: 360, height: 700 });
  await page.goto('/api/graphql');
  await page.getByLabel('Query').fill('{ products(where: { search: "harb" }) { items { name } } }');
  await page.getByRole('button', { name: 'Run' }).click();
  await expect(page.locator('#response')).toContainText('Harbour mug');
  expect((await page.getByLabel('Query').boundingBox())?.width).toBeGreaterThan(300);
});
