// A client for the REST routes of the API.

import { setTimeout as pause } from 'node:timers/promises';
import { HttpError, log, setting, span, traceparent } from 'service-kit';

/** The user with the role `checkout`, which the seed job creates. */
export const CHECKOUT_EMAIL = 'checkout@shop.example';

/** A pod that was lost with its machine gets requests for almost a minute, so another attempt goes elsewhere. */
const ATTEMPTS = 4;
const ATTEMPT_MILLIS = 4000;
/** An access token is valid for ten minutes. A login can be slow, so the next one begins long before that. */
const RENEWAL_MILLIS = 5 * 60_000;
const TOKEN_MILLIS = 9 * 60_000;

/** The fields that this service reads. It passes the others on to the browser. */
export interface Product {
  id: string;
  name: string;
  priceCents: number;
}

/** GET without a body, and otherwise POST. A POST can be sent twice: use a `key` or a unique index. */
export type Api = <T>(path: string, body?: object, key?: string) => Promise<T>;

export const anonymous: Api = (path, body) => call(path, body, {});

export function signedInAs(email: string, password: string): Api {
  let token = { text: '', askedAt: 0 };
  // Simultaneous calls share one login, because the hash of a password is expensive.
  let login: Promise<void> | undefined;
  let isAwaited = false;
  const signIn = async () => {
    const askedAt = Date.now();
    try {
      const { accessToken } = await anonymous<{ accessToken: string }>('/auth/login', { email, password });
      token = { text: accessToken, askedAt };
    } catch (cause) {
      // A refused login is the fault of this service, and must not look like one of its caller.
      throw new Error(`${email} cannot sign in`, { cause });
    } finally {
      login = undefined;
    }
  };
  return async (path, body, key) => {
    const age = Date.now() - token.askedAt;
    if (age > TOKEN_MILLIS) {
      login ??= signIn();
      isAwaited = true;
      await login;
    } else if (age > RENEWAL_MILLIS && !login) {
      login = signIn();
      isAwaited = false;
      login.catch((error) => {
        // A call that waits for this login fails with it, and is logged itself.
        if (!isAwaited) log('error', 'a renewal of the token has failed', { cause: String(error.cause) });
      });
    }
    return call(path, body, {
      authorization: `Bearer ${token.text}`,
      ...(key && { 'idempotency-key': key }),
    });
  };
}

/** Turns one status of the API into `undefined`, as in `.catch(unless(404))`. */
export const unless = (status: number) => (error: unknown) => {
  if (error instanceof HttpError && error.status === status) return undefined;
  throw error;
};

async function call<T>(path: string, body: object | undefined, headers: Record<string, string>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await span('call the API', () => send<T>(path, body, headers));
    } catch (error) {
      if (attempt === ATTEMPTS || (error instanceof HttpError && error.status < 500)) throw error;
      await pause(100 * attempt);
    }
  }
}

async function send<T>(path: string, body: object | undefined, headers: Record<string, string>): Promise<T> {
  const response = await fetch(`${setting('API_URL')}/api${path}`, {
    method: body ? 'POST' : 'GET',
    headers: { 'content-type': 'application/json', ...headers, ...traceparent() },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(ATTEMPT_MILLIS),
  });
  if (response.ok) return JSON.parse((await response.text()) || '{}');
  const problem: { type: string; detail: string } = await response.json();
  // An earlier attempt with the same key is still running, so a later one gets its result.
  throw new HttpError(problem.type.endsWith('/key-in-use') ? 503 : response.status, problem.detail);
}
