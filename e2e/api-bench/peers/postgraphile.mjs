// PostGraphile with row-level security, and without its log of queries.
import { createServer } from 'node:http';
import { postgraphile } from 'postgraphile';
import { subject } from './token.mjs';

const handler = postgraphile({ connectionString: process.env.DATABASE_URL, max: 10 }, 'bench', {
  disableQueryLog: true,
  pgSettings: async (request) => ({ role: 'customer', 'jwt.claims.sub': await subject(request) }),
});
createServer(handler).listen(process.env.PORT, '127.0.0.1');
