// The job `seed`: creates the account of the cart service and the sample products. It can run again.

import { log, setting } from 'service-kit';
import { CHECKOUT_EMAIL, signedInAs, unless } from './api';
import products from './sample-products.json';

async function seed(): Promise<void> {
  const api = signedInAs(setting('ADMIN_EMAIL'), setting('ADMIN_PASSWORD'));

  // A customer who has signed up with this address must not get the role.
  await api('/users', { email: CHECKOUT_EMAIL, role: 'checkout' }).catch(unless(409));
  const { items } = await api<{ items: { id: string }[] }>(`/users?role=checkout&email=${CHECKOUT_EMAIL}`);
  if (!items[0]) throw new Error(`${CHECKOUT_EMAIL} exists with another role; delete that user`);
  await api('/auth/password', { user: items[0].id, password: setting('CHECKOUT_PASSWORD') });

  for (const product of products) await api('/products', product).catch(unless(409));
  log('info', 'the shop is ready', { products: products.length });
}

// Node ends with exit code 1 if this fails, and Kubernetes then runs the job again.
void seed();
