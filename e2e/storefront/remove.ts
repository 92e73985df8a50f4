import { expect, test } from '@playwright/test';
import { kubectl, NAMESPACE } from './cluster';

test('the shop is removed', async () => {
  await kubectl('delete', '--ignore-not-found', `environment/${NAMESPACE}`);
  await kubectl('delete', '--ignore-not-found', `namespace/${NAMESPACE}`);
  expect(await kubectl('get', 'pods', '-o', 'name')).toBe('');
});
