// `cargo xtask soak storefront` runs these tests. They share one shop in the environment `storefront-production`.

import { defineConfig } from '@playwright/test';

export default defineConfig({
  outputDir: '../../target/soak/storefront',
  workers: 1,
  timeout: 15 * 60_000,
  expect: { timeout: 30_000 },
  reporter: 'list',
  use: { actionTimeout: 30_000, navigationTimeout: 30_000, screenshot: 'only-on-failure' },
  projects: [
    { name: 'start', testMatch: 'start.ts', teardown: 'remove' },
    { name: 'shop', testMatch: '*.test.ts', dependencies: ['start'] },
    { name: 'remove', testMatch: 'remove.ts' },
  ],
});
