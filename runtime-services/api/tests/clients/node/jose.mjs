// An Express service that verifies the API's tokens, and that issues tokens itself.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import express from 'express';
import { SignJWT, createRemoteJWKSet, exportJWK, generateKeyPair, jwtVerify } from 'jose';

const { API, PORT } = process.env;
const issuer = `http://127.0.0.1:${PORT}`;
const algorithms = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'EdDSA'];
const pairs = await Promise.all(algorithms.map(async (alg) => ({ alg, ...(await generateKeyPair(alg)) })));
const keys = await Promise.all(pairs.map(async (it) => ({ ...(await exportJWK(it.publicKey)), kid: it.alg })));
const keysOfApi = createRemoteJWKSet(new URL(`${API}/auth/jwks.json`));

const app = express();
app.get('/.well-known/openid-configuration', (_, response) => response.json({ issuer, jwks_uri: `${issuer}/keys` }));
app.get('/keys', (_, response) => response.json({ keys }));
app.post('/verified', express.json(), async (request, response) => {
  const token = request.get('authorization').replace('Bearer ', '');
  const { payload } = await jwtVerify(token, keysOfApi, { issuer: 'urn:orlop:api:shop', audience: 'shop' });
  response.json({ values: request.body.objects.map(() => `${payload.sub} ${payload.roles}`) });
});
const server = app.listen(PORT, '127.0.0.1');
await once(server, 'listening');

function post(path, body, token) {
  const headers = { 'content-type': 'application/json', ...(token && { authorization: `Bearer ${token}` }) };
  return fetch(API + path, { method: 'POST', headers, body: JSON.stringify(body), signal: AbortSignal.timeout(30_000) });
}

const user = await (await post('/auth/sign-up', { email: 'a@shop.example', password: 'long enough' })).json();
const answer = await post('/graphql', { query: '{ users { items { verifiedAs } } }' }, user.accessToken);
assert.deepEqual(await answer.json(), { data: { users: { items: [{ verifiedAs: `${user.user} customer` }] } } });

for (const { alg, privateKey } of pairs) {
  // The subject of an own user gives a token of another issuer none of that user's rights.
  const token = await new SignJWT({ sub: user.user, iss: issuer, aud: 'shop' })
    .setProtectedHeader({ alg, kid: alg })
    .setExpirationTime('5m')
    .sign(privateKey);
  // The API tried to read the keys before this server was listening, and pauses after that.
  const deadline = Date.now() + 30_000;
  let response;
  do response = await post('/graphql', { query: '{ users { count } }' }, token);
  while (response.status === 503 && Date.now() < deadline);
  assert.deepEqual(await response.json(), { data: { users: { count: 0 } } }, alg);
}
server.close();
server.closeAllConnections();
