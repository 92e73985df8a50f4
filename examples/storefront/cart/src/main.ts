// The cart service: carts, the checkout, the notices of orders, and mails.

import { serve, setting } from 'service-kit';
import { CHECKOUT_EMAIL, signedInAs } from './api';
import { cartRoutes } from './cart';
import { mailRoutes } from './mails';
import { noticeRoutes } from './notices';

const api = signedInAs(CHECKOUT_EMAIL, setting('CHECKOUT_PASSWORD'));

serve(cartRoutes(api), noticeRoutes(api), mailRoutes());
