import { createAction } from '@reduxjs/toolkit';
import type { Product } from '../lib/product';
import type { Cart } from './cart';
import type { Session } from './session';

/** The browser has read the state of an earlier visit or of another tab. */
export const restored = createAction<{ cart?: Cart; catalogue?: Product[]; session?: Session }>('restored');
