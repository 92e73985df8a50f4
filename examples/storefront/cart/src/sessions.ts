// A visitor's cart is a session in the cache, so every replica and every revision sees it.

import { randomUUID } from 'node:crypto';
import type { Request, Response } from 'express';
import { Redis } from 'ioredis';
import { log, setting, span } from 'service-kit';

export interface Line {
  product: string;
  quantity: number;
}

interface Session {
  lines: Line[];
  /** The checkout that has emptied the cart, for a browser that did not get its answer. */
  ordered?: { key: string; id: string };
}

const LIFETIME_SECONDS = 30 * 24 * 3600;

// Without `socketTimeout`, a connection to a lost machine would block all commands for many minutes.
const cache = new Redis(setting('REDIS_URL'), {
  connectTimeout: 1000,
  socketTimeout: 3000,
  commandTimeout: 15_000,
});
cache.on('error', (error) => log('warn', 'the connection to the cache has failed', { error: String(error) }));

export async function readSession(request: Request): Promise<Session> {
  const id = idOf(request);
  const stored = id && (await span('read the cache', () => cache.get(`session:${id}`)));
  return stored ? JSON.parse(stored) : { lines: [] };
}

export async function writeSession(request: Request, response: Response, session: Session): Promise<void> {
  const id = idOf(request) ?? randomUUID();
  await span('write the cache', () =>
    cache.setex(`session:${id}`, LIFETIME_SECONDS, JSON.stringify(session)),
  );
  // With this path, requests for pages have no cookie, so the edge and a CDN can share their responses.
  response.cookie('session', id, {
    path: '/api/cart',
    maxAge: LIFETIME_SECONDS * 1000,
    httpOnly: true,
    secure: true,
    sameSite: 'strict',
  });
}

function idOf(request: Request): string | undefined {
  return /(?:^|; )session=([0-9a-f-]{36})(?:;|$)/.exec(request.get('cookie') ?? '')?.[1];
}
