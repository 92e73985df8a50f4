import type { Request } from 'express';
import { createRemoteJWKSet, errors, jwtVerify } from 'jose';
import { HttpError, setting } from './server';

let keys: ReturnType<typeof createRemoteJWKSet> | undefined;

/** The id of the user whose access token the request has. The API signs it, and publishes the keys. */
export async function userOf(request: Request): Promise<string> {
  keys ??= createRemoteJWKSet(new URL('/api/auth/jwks.json', setting('API_URL')));
  const token = request.get('authorization')?.replace(/^Bearer /, '') ?? '';
  try {
    const { payload } = await jwtVerify(token, keys, { issuer: 'urn:orlop:api:api', audience: 'api' });
    if (payload.sub) return payload.sub;
  } catch (error) {
    // If the keys cannot be read, the token may be good, and its user must not be sent to the sign-in.
    const hasNoKeys = error instanceof errors.JWKSTimeout || !(error instanceof errors.JOSEError);
    if (hasNoKeys || error.code === 'ERR_JOSE_GENERIC') throw error;
  }
  throw new HttpError(401, 'Please sign in.');
}
