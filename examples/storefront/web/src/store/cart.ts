// The cart changes in the browser at once, also offline. The cart service gets it as soon as it can.

import { createSlice, type PayloadAction } from '@reduxjs/toolkit';
import { HttpError, request } from '../lib/http';
import type { Product } from '../lib/product';
import type { Thunk } from '.';
import { authorization } from './session';
import { restored } from './stored';

interface Line {
  product: Product;
  quantity: number;
}

export interface Cart {
  lines: Line[];
  isSaved: boolean;
  /** Names this content in a checkout, so that a second attempt makes no second order. */
  key: string;
}

export const QUANTITY_MAX = 99;

export const totalOf = (lines: Line[]): number =>
  lines.reduce((sum, { product, quantity }) => sum + product.priceCents * quantity, 0);

export const cart = createSlice({
  name: 'cart',
  initialState: { lines: [], isSaved: true, key: '' } as Cart,
  reducers: { replaced: (_, { payload }: PayloadAction<Cart>) => payload },
  extraReducers: (builder) => builder.addCase(restored, (state, { payload }) => payload.cart ?? state),
});

export const changeQuantity =
  (product: Product, by: number): Thunk<void> =>
  (dispatch, getState) => {
    const before = getState().cart.lines;
    const isIn = (line: Line) => line.product.id === product.id;
    const lines = (before.some(isIn) ? before : [...before, { product, quantity: 0 }])
      .map((line) => (isIn(line) ? { product, quantity: Math.min(line.quantity + by, QUANTITY_MAX) } : line))
      .filter((line) => line.quantity > 0);
    dispatch(cart.actions.replaced({ lines, isSaved: false, key: crypto.randomUUID() }));
    return dispatch(synchronise());
  };

/** Sends a changed cart. Otherwise reads it, with today's prices. After a failure, the next call does so. */
export const synchronise = (): Thunk<void> => (dispatch, getState) =>
  inTurn(async () => {
    const before = getState().cart;
    if (!navigator.onLine || (before.isSaved && before.lines.length === 0)) return;
    const lines = before.isSaved ? await request<Line[]>('GET', '/api/cart') : await save(before.lines);
    if (getState().cart === before) dispatch(cart.actions.replaced({ ...before, lines, isSaved: true }));
  }).catch((error) => console.warn('the cart is only stored in this browser', error));

/** Orders the cart for the total that the page shows. If that is no longer true, the cart gets today's prices. */
export const checkOut =
  (address: string, seenCents: number): Thunk<void> =>
  (dispatch, getState) =>
    inTurn(async () => {
      const { lines, key } = getState().cart;
      const headers = await dispatch(authorization());
      await save(lines);
      try {
        await request('POST', '/api/cart/checkout', { address, key, seenCents }, headers);
      } catch (error) {
        if (error instanceof HttpError && error.status === 409) {
          const current = await request<Line[]>('GET', '/api/cart');
          dispatch(cart.actions.replaced({ lines: current, isSaved: true, key }));
        }
        throw error;
      }
      dispatch(cart.actions.replaced(cart.getInitialState()));
    });

async function save(lines: Line[]): Promise<Line[]> {
  const body = lines.map(({ product, quantity }) => ({ product: product.id, quantity }));
  await request('PUT', '/api/cart', body);
  return lines;
}

let last: Promise<unknown> = Promise.resolve();

/** Runs one step after the other, so that a slow request cannot overwrite a newer cart. */
function inTurn(step: () => Promise<void>): Promise<void> {
  const result = last.then(step, step);
  last = result;
  return result;
}
