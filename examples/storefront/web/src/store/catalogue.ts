// The products as the visitor has last seen them, for the time without a network.

import { createSlice, type PayloadAction } from '@reduxjs/toolkit';
import type { Product } from '../lib/product';
import { restored } from './stored';

export const catalogue = createSlice({
  name: 'catalogue',
  initialState: [] as Product[],
  reducers: { seen: (_, { payload }: PayloadAction<Product[]>) => payload },
  extraReducers: (builder) => builder.addCase(restored, (state, { payload }) => payload.catalogue ?? state),
});
