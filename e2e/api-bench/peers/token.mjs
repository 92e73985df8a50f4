// Like Orlop, the peers verify the signature of a token only once.
import { createLocalJWKSet, jwtVerify } from 'jose';

const keys = createLocalJWKSet(JSON.parse(process.env.JWKS));
const verified = new Map();

export async function subject(request) {
  const token = request.headers.authorization?.slice('Bearer '.length);
  let claims = verified.get(token);
  if (!claims || claims.exp < Date.now() / 1000) {
    claims = (await jwtVerify(token, keys, { issuer: 'urn:orlop:api:bench', audience: 'bench' })).payload;
    verified.set(token, claims);
  }
  return claims.sub;
}
