// What the browser reads and changes with GraphQL. The access rules in app.yaml decide what each one gets.

import { type BaseQueryFn, createApi } from '@reduxjs/toolkit/query/react';
import type { Item } from '../components/Items';
import { graphql } from '../lib/http';
import { CATALOGUE, type Product, type Products, SEARCH } from '../lib/product';
import { authorization } from './session';

export interface Order {
  id: string;
  createdAt: string;
  state: 'placed' | 'shipped';
  address: string;
  totalCents: number;
  items: { items: Item[] };
  notices: { items: { id: string; text: string }[] };
}

const ORDER = `id createdAt state address totalCents
  items(limit: 50) { items { id name quantity priceCents } } notices(limit: 2) { items { id text } }`;

const baseQuery: BaseQueryFn<
  [string, object?],
  unknown,
  { message: string },
  { isPublic?: boolean }
> = async ([query, variables], { dispatch }, options) => {
  try {
    return {
      data: await graphql(query, variables, options?.isPublic ? {} : await dispatch(authorization())),
    };
  } catch (error) {
    return { error: { message: error instanceof Error ? error.message : String(error) } };
  }
};

const ordersOf = (data: { orders: { items: Order[] } }) => data.orders.items;

export const api = createApi({
  baseQuery,
  tagTypes: ['Order', 'Product'],
  refetchOnMountOrArgChange: true,
  endpoints: (build) => ({
    history: build.query<Order[], string>({
      query: (user) => [
        `query ($user: ID) {
          orders(where: { customerId: { eq: $user } }, sort: [{ createdAt: DESC }], limit: 20) { items { ${ORDER} } }
        }`,
        { user },
      ],
      transformResponse: ordersOf,
    }),
    openOrders: build.query<Order[], void>({
      query: () => [
        `{ orders(where: { state: { eq: placed } }, sort: [{ createdAt: ASC }], limit: 20) { items { ${ORDER} } } }`,
      ],
      transformResponse: ordersOf,
      providesTags: ['Order'],
    }),
    ship: build.mutation<unknown, string>({
      query: (id) => [
        'mutation ($id: ID!) { updateOrder(id: $id, changes: { state: shipped }) { id } }',
        { id },
      ],
      invalidatesTags: ['Order'],
    }),
    products: build.query<Product[], void>({
      query: () => [CATALOGUE],
      transformResponse: (data: Products) => data.products.items,
      providesTags: ['Product'],
    }),
    search: build.query<Product[], string>({
      query: (words) => [SEARCH, { words }],
      transformResponse: (data: Products) => data.products.items,
      extraOptions: { isPublic: true },
    }),
    setPrice: build.mutation<unknown, { id: string; cents: number }>({
      query: (variables) => [
        'mutation ($id: ID!, $cents: Int!) { updateProduct(id: $id, changes: { priceCents: $cents }) { id } }',
        variables,
      ],
      invalidatesTags: ['Product'],
    }),
  }),
});
