import { cp, writeFile } from 'node:fs/promises';
import { test } from '@playwright/test';
import { ADMIN, figure, KUBECONFIG, NAMESPACE, ROOT, run, waitUntilReady } from './cluster';

test("the example's Terraform starts the shop in production", async () => {
  const copy = test.info().outputPath();
  for (const path of ['terraform/modules', 'examples/storefront/deploy', 'examples/storefront/app.yaml']) {
    await cp(`${ROOT}/${path}`, `${copy}/${path}`, { recursive: true });
  }
  const folder = `${copy}/examples/storefront/deploy/terraform`;
  const secrets = { [NAMESPACE]: { ...ADMIN, 'checkout-password': 'another-password-of-the-tests' } };
  await writeFile(`${folder}/terraform.tfvars.json`, JSON.stringify({ kubeconfig: KUBECONFIG, secrets }));
  const installed = process.env.ORLOP_OPENTOFU;
  const tofu = (...args: string[]) => run(`${installed}/bin/tofu`, [...args, '-no-color'], folder);

  await tofu('init', `-plugin-dir=${installed}/plugins`);
  await tofu('fmt', '-check');
  const began = Date.now();
  await tofu('apply', '-auto-approve');
  await waitUntilReady();
  figure('production.ready-within', Math.round((Date.now() - began) / 1000), 's');
  // It fails if the plan is not empty.
  await tofu('plan', '-detailed-exitcode');
});
