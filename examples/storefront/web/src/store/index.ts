import { combineSlices, configureStore, type ThunkAction, type UnknownAction } from '@reduxjs/toolkit';
import { useDispatch, useSelector } from 'react-redux';
import { api } from './api';
import { cart, synchronise } from './cart';
import { catalogue } from './catalogue';
import { session } from './session';
import { restored } from './stored';

const reducer = combineSlices(api, cart, catalogue, session);

export const makeStore = () =>
  configureStore({ reducer, middleware: (defaults) => defaults().concat(api.middleware) });

type Store = ReturnType<typeof makeStore>;
export type State = ReturnType<typeof reducer>;
export type Thunk<T> = ThunkAction<Promise<T>, State, unknown, UnknownAction>;

export const useAppDispatch = useDispatch.withTypes<Store['dispatch']>();
export const useAppSelector = useSelector.withTypes<State>();

/** Change the number when the stored form changes. */
const KEY = 'storefront-1';

/** In the browser: keeps the state in `localStorage`, shares it with other tabs, and sends the cart. */
export function connect(store: Store): () => void {
  const restore = () => store.dispatch(restored(JSON.parse(localStorage.getItem(KEY) ?? '{}')));
  const send = () => void store.dispatch(synchronise());
  restore();
  const unsubscribe = store.subscribe(() => {
    const { cart, catalogue, session } = store.getState();
    localStorage.setItem(KEY, JSON.stringify({ cart, catalogue, session }));
  });
  send();
  window.addEventListener('storage', restore);
  window.addEventListener('online', send);
  return () => {
    unsubscribe();
    window.removeEventListener('storage', restore);
    window.removeEventListener('online', send);
  };
}
