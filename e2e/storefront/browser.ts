// A visitor with Chromium.

import { randomUUID } from 'node:crypto';
import { type Browser, type BrowserContextOptions, chromium, expect, type Page } from '@playwright/test';
import { edgeAddress } from './cluster';

/** A name below `localhost` counts as secure without HTTPS, which cookies and the service worker need. */
const HOST = 'shop.localhost';

export async function launch(): Promise<Browser> {
  const args = [`--host-resolver-rules=MAP ${HOST} ${await edgeAddress()}`, '--no-proxy-server'];
  return chromium.launch({ executablePath: '/usr/bin/chromium', args });
}

/** A new visitor. `errors` gets each error of the console, which includes each failed request. */
export async function visit(
  browser: Browser,
  errors: string[],
  options: BrowserContextOptions = {},
): Promise<Page> {
  const context = await browser.newContext({ baseURL: `http://${HOST}`, ...options });
  context.setDefaultTimeout(30_000);
  context.on('console', (message) => {
    if (message.type() === 'error') errors.push(`${message.text()} (${message.location().url})`);
  });
  context.on('weberror', (error) => errors.push(String(error.error())));
  return context.newPage();
}

export const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
export const link = (page: Page, name: string | RegExp) => page.getByRole('link', { name }).first();

/** Loads a page, and waits until its scripts run. The server does not know who is signed in. */
export async function open(page: Page, path: string): Promise<void> {
  await page.goto(path);
  await expect(link(page, /^(Sign in|Orders)$/)).toBeVisible();
}

/** Fills the form for signing in. Without an account, it creates one. */
export async function signIn(page: Page, account?: { email: string; password: string }) {
  const { email, password } = account ?? { email: `${randomUUID()}@shop.example`, password: randomUUID() };
  if (!account) await button(page, 'I am new here').click();
  await page.getByLabel('Email').fill(email);
  await page.getByLabel('Password').fill(password);
  await button(page, account ? 'Sign in' : 'Create an account').click();
  await expect(button(page, 'Sign out')).toBeVisible();
  return { email, password };
}

/** Orders what is in the cart, and waits for the receipt. Returns the order's card. */
export async function order(page: Page, address: string) {
  await link(page, 'Cart').click();
  await link(page, 'Check out').click();
  await page.getByLabel('Address').fill(address);
  await button(page, 'Place the order').click();
  const card = page.getByRole('article').filter({ hasText: address });
  await expect(card).toContainText('Receipt: thank you');
  return card;
}

export async function writeReview(page: Page, text: string): Promise<void> {
  await button(page, 'Write a review').click();
  await page.getByLabel('Your name').fill('A test');
  await page.getByLabel('Your review').fill(text);
  await button(page, 'Publish').click();
  await expect(page.getByRole('listitem').filter({ hasText: text })).toBeVisible();
}
