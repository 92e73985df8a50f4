import { expect, type Page, test } from '@playwright/test';
import { button, launch, link, open, order, signIn, visit, writeReview } from './browser';
import { figure, release } from './cluster';

test('shoppers see no error while the frontend, the reviews and the API are released', async () => {
  await using browser = await launch();
  const errors: string[] = [];
  // The service worker would have all scripts of its release, and hide a missing one.
  const signedIn = async (serviceWorkers: 'allow' | 'block') => {
    const page = await visit(browser, errors, { serviceWorkers });
    await open(page, '/sign-in');
    await signIn(page);
    return page;
  };
  const idle = await signedIn('block');
  await open(idle, '/products/fog-vase');
  await expect(button(idle, 'Write a review')).toBeVisible();
  const oldBuild = await buildOf(idle);

  const shopper = await signedIn('allow');
  let isReleasing = true;
  let rounds = 0;
  const shop = async () => {
    for (; isReleasing; rounds++) {
      await open(shopper, '/');
      await link(shopper, 'Moss teapot').click();
      await writeReview(shopper, `Round ${rounds} at ${Date.now()}`);
      await button(shopper, 'Add to cart').click();
      await order(shopper, `Road ${rounds}.`);
    }
  };
  const releases = Promise.all([release('web'), release('reviews'), release('api')]);
  await Promise.all([shop(), releases.finally(() => (isReleasing = false))]);
  figure('releases.rounds-of-the-shopper', rounds, 'orders');
  await open(shopper, '/');
  expect(await buildOf(shopper)).not.toBe(oldBuild);

  // The idle page has not yet loaded the form of the reviews, or the scripts and the data of other pages.
  await writeReview(idle, `From an old page at ${Date.now()}`);
  await link(idle, 'Orlop Pottery').click();
  await button(idle, 'Add Kelp bowl').click();
  await order(idle, 'Old Road');
  expect(await buildOf(idle), 'the page was not loaded again').toBe(oldBuild);
  expect(errors).toEqual([]);
});

async function buildOf(page: Page): Promise<string> {
  return JSON.parse((await page.locator('#__NEXT_DATA__').textContent()) ?? '').buildId;
}
