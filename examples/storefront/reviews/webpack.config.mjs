// Builds the folder `ui` as a federated module, which the frontend loads in the browser.

import webpack from 'webpack';

/** @type {import('webpack').Configuration} */
export default {
  mode: 'production',
  entry: {},
  output: {
    path: `${import.meta.dirname}/dist/module`,
    publicPath: '/modules/reviews/',
    chunkFilename: '[contenthash].js',
    // Another value gives all files new names, so that a release can be tried without a change of the code.
    hashSalt: process.env.HASH_SALT,
    clean: true,
  },
  resolve: { extensions: ['.tsx', '.ts', '.js'] },
  module: {
    rules: [
      { test: /\.tsx?$/, loader: 'esbuild-loader', options: { target: 'es2022', jsx: 'automatic' } },
      { test: /\.css$/, type: 'asset/source' },
    ],
  },
  plugins: [
    new webpack.container.ModuleFederationPlugin({
      name: 'reviews',
      filename: 'entry.js',
      exposes: { './Reviews': './ui/Reviews.tsx' },
      // Hooks work only with the React of the page.
      shared: { react: { singleton: true, import: false, requiredVersion: '^19.3.0' } },
    }),
  ],
};
