// A customer without a browser, who sends the requests of the frontend.

import { randomUUID } from 'node:crypto';
import { Agent, type IncomingHttpHeaders, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect } from '@playwright/test';

export interface Answer {
  /** 0 without a response. The body then has the cause. */
  status: number;
  headers: IncomingHttpHeaders;
  body: string;
}

/** Customers have addresses of a range for documentation, so that each has rate limits of its own. */
let customers = Date.now() % 60_000;

export class Customer {
  private readonly address = `2001:db8:${(customers++).toString(16)}::1`;
  private readonly cookies = new Map<string, string>();
  private token = '';
  private readonly agent: Agent;
  private readonly patienceMillis: number;

  /** With `keepAlive`, the customer uses a connection again, as a browser does. */
  constructor(
    private readonly edge: string,
    { patienceMillis = 15_000, keepAlive = false } = {},
  ) {
    this.agent = new Agent({ keepAlive });
    this.patienceMillis = patienceMillis;
  }

  /** One attempt. */
  send(method: string, path: string, body?: unknown, further: object = {}): Promise<Answer> {
    const cookie = path.startsWith('/api/') && [...this.cookies.values()].join('; ');
    const headers = {
      'content-type': 'application/json',
      'x-forwarded-for': this.address,
      ...(cookie && { cookie }),
      ...further,
    };
    const signal = AbortSignal.timeout(this.patienceMillis);
    return new Promise<Answer>((resolve, reject) => {
      const sent = request(
        { host: this.edge, method, path, headers, signal, agent: this.agent },
        (response) => {
          for (const [pair = ''] of (response.headers['set-cookie'] ?? []).map((it) => it.split(';'))) {
            this.cookies.set(pair.split('=')[0] ?? '', pair);
          }
          const status = response.statusCode ?? 0;
          text(response).then((body) => resolve({ status, headers: response.headers, body }), reject);
        },
      );
      sent.on('error', reject).end(JSON.stringify(body));
    }).catch((error) => ({ status: 0, headers: {}, body: String(error) }));
  }

  async signUp(): Promise<this> {
    const account = { email: `${randomUUID()}@shop.example`, password: randomUUID(), cookie: true };
    const answer = await this.send('POST', '/api/auth/sign-up', account);
    expect(answer.status, answer.body).toBeLessThan(300);
    this.token = JSON.parse(answer.body).accessToken;
    return this;
  }

  async refresh(): Promise<Answer> {
    const answer = await this.send('POST', '/api/auth/refresh', {});
    if (answer.status === 200) this.token = JSON.parse(answer.body).accessToken;
    return answer;
  }

  fillCart(products: string[]): Promise<Answer> {
    return this.send(
      'PUT',
      '/api/cart',
      products.map((product) => ({ product, quantity: 1 })),
    );
  }

  checkOut(key: string, headers: object = {}): Promise<Answer> {
    return this.signedIn('POST', '/api/cart/checkout', { address: '1 Test Road', key }, headers);
  }

  signedIn(method: string, path: string, body?: unknown, headers: object = {}): Promise<Answer> {
    return this.send(method, path, body, { authorization: `Bearer ${this.token}`, ...headers });
  }

  /** All objects of a collection of the API that this customer may read. */
  async all<T>(collection: string): Promise<T[]> {
    const all: T[] = [];
    for (let after = ''; ;) {
      const answer = await this.signedIn('GET', `/api/${collection}?limit=200${after}`);
      expect(answer.status, answer.body).toBe(200);
      const { items, next } = JSON.parse(answer.body);
      all.push(...items);
      if (!next) return all;
      after = `&after=${encodeURIComponent(next)}`;
    }
  }

  /** Waits until each of these orders exists and has its receipt. */
  async expectReceipts(orders: string[]): Promise<void> {
    const stored = (await this.all<{ id: string }>('orders')).map(({ id }) => id);
    expect(stored).toEqual(expect.arrayContaining(orders));
    const receipts = async () =>
      (await this.all<{ order: string }>('notices')).map(({ order }) => order).sort();
    await expect.poll(receipts, { timeout: 180_000 }).toEqual(stored.sort());
  }
}
