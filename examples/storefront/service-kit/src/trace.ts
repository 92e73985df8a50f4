// Logs and traces as lines of JSON. Orlop's collector turns each line with `span_end` into a span, so the
// services need no exporter. The format is in docs/guides/logs.md.

import { AsyncLocalStorage } from 'node:async_hooks';
import { randomBytes } from 'node:crypto';
import type { RequestHandler } from 'express';

interface Context {
  traceId: string;
  spanId: string;
  isSampled: boolean;
}

const current = new AsyncLocalStorage<Context>();

export function log(level: 'info' | 'warn' | 'error', message: string, fields: object = {}): void {
  const line = { time: new Date(), level, message, trace_id: current.getStore()?.traceId, ...fields };
  console.log(JSON.stringify(line));
}

/** Continues the trace that the edge, the API or a worker has sent in `traceparent`. */
export const traceRequests: RequestHandler = (request, response, next) => {
  const header = /^00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})$/.exec(request.get('traceparent') ?? '');
  const [, traceId, spanId, flags] = header ?? [];
  if (!traceId || !spanId || !flags) return next();
  const caller = { traceId, spanId, isSampled: Number.parseInt(flags, 16) % 2 === 1 };
  const { context, end } = begin(caller, `${request.method} ${request.path}`, 'server');
  response.on('close', () => end({ status: response.statusCode }));
  current.run(context, next);
};

/** Runs a call to another server as a span of the current request. */
export async function span<T>(name: string, call: () => Promise<T>): Promise<T> {
  const parent = current.getStore();
  if (!parent) return call();
  const { context, end } = begin(parent, name, 'client');
  try {
    const result = await current.run(context, call);
    end({});
    return result;
  } catch (error) {
    end({ error: String(error) });
    throw error;
  }
}

/** The header that continues the current trace in another server. */
export function traceparent(): Record<string, string> {
  const context = current.getStore();
  if (!context) return {};
  return { traceparent: `00-${context.traceId}-${context.spanId}-${context.isSampled ? '01' : '00'}` };
}

function begin(parent: Context, name: string, kind: 'server' | 'client') {
  const context = { ...parent, spanId: randomBytes(8).toString('hex') };
  const began = performance.now();
  const end = (fields: object) => {
    if (!context.isSampled) return;
    log('info', 'span', {
      trace_id: context.traceId,
      span_id: context.spanId,
      parent_span_id: parent.spanId,
      span_name: name,
      span_kind: kind,
      span_end: (Date.now() / 1000).toFixed(3),
      seconds: (performance.now() - began) / 1000,
      ...fields,
    });
  };
  return { context, end };
}
