import { randomUUID } from 'node:crypto';
import { dirname } from 'node:path';
import withSerwist from '@serwist/next';

const build = randomUUID();

/** @type {import('next').NextConfig} */
const config = {
  output: 'standalone',
  outputFileTracingRoot: dirname(import.meta.dirname),
  // The shop draws its pictures as SVG, and needs no library for photos.
  outputFileTracingExcludes: { '*': ['**/@img/**', '**/sharp/**'] },
  images: { unoptimized: true },
  // The edge compresses. It stores only pages whose length is known, and Next.js would compress them as a stream.
  compress: false,
  poweredByHeader: false,
  // `npm run check` does that.
  typescript: { ignoreBuildErrors: true },
  rewrites: async () => [{ source: '/healthz', destination: '/offline' }],
  webpack(config) {
    // Another value gives all files new names, so that a release can be tried without a change of the code.
    config.output.hashSalt = process.env.HASH_SALT;
    return config;
  },
};

export default withSerwist({
  swSrc: 'worker/sw.ts',
  swDest: 'public/sw.js',
  register: false,
  reloadOnOnline: false,
  additionalPrecacheEntries: ['/cart', '/offline', '/icon.svg', '/manifest.json'].map((url) => ({
    url,
    revision: build,
  })),
})(config);
