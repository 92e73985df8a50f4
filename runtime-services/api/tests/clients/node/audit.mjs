// The audit of GraphQL over HTTP, with its recommendations and options.
import assert from 'node:assert/strict';
import { auditServer } from 'graphql-http';

const results = await auditServer({ url: `${process.env.API}/graphql` });
const failed = results.filter(({ status }) => status !== 'ok');
assert.deepEqual(failed.map(({ name, reason }) => `${name}: ${reason}`), []);
assert.ok(results.length > 50);
console.log(`${results.length} audits passed`);
