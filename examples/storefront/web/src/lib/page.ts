import type { GetServerSidePropsContext } from 'next';
import { graphql } from './http';

/** Reads data for a page that is the same for all visitors, so that the edge and a CDN may store it. */
export function publicQuery<T>(
  { req, res }: GetServerSidePropsContext,
  query: string,
  variables = {},
): Promise<T> {
  res.setHeader('cache-control', 'public, no-cache');
  // The API then continues the trace, and counts the request for the visitor instead of this server.
  const passed = ['traceparent', 'x-forwarded-for'].filter((name) => req.headers[name]);
  return graphql(query, variables, Object.fromEntries(passed.map((name) => [name, req.headers[name]])));
}
