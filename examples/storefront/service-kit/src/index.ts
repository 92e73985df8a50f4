// What the cart and the reviews service have in common.

export { userOf } from './auth';
export { HttpError, serve, setting } from './server';
export { log, span, traceparent } from './trace';
