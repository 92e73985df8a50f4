// The reviews service: the reviews, their ratings for GraphQL, and the files of the federated module.

import express, { Router } from 'express';
import { serve, userOf } from 'service-kit';
import * as z from 'zod';
import { createIndexes, newestOf, ratingsOf, save } from './store';

const Draft = z.object({
  author: z.string().trim().min(1).max(40),
  stars: z.int().min(1).max(5),
  text: z.string().trim().min(1).max(2000),
});
const Products = z.object({ objects: z.array(z.object({ id: z.uuid() })) });

const routes = Router()
  .get('/api/reviews/:product', async (request, response) => {
    response.set('cache-control', 'no-cache').json(await newestOf(z.uuid().parse(request.params.product)));
  })
  // A customer has one review of a product, so this request can be repeated.
  .put('/api/reviews/:product/mine', async (request, response) => {
    await save(z.uuid().parse(request.params.product), await userOf(request), Draft.parse(request.body));
    response.json({});
  })
  // The API asks once for all products of a GraphQL response.
  .post('/ratings', async (request, response) => {
    const products = Products.parse(request.body).objects.map((product) => product.id);
    const ratings = await ratingsOf(products);
    response.json({ values: products.map((product) => ratings.get(product) ?? null) });
  })
  // Only the entry keeps its name in a release. All other files are named after their content.
  .use(
    '/modules/reviews',
    express.static(`${__dirname}/module`, {
      setHeaders: (response, file) =>
        response.set('cache-control', file.endsWith('entry.js') ? 'no-cache' : 'max-age=31536000, immutable'),
    }),
  );

void createIndexes().then(() => serve(routes));
