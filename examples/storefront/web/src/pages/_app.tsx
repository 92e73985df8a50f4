import type { AppProps } from 'next/app';
import { useEffect, useLayoutEffect, useState } from 'react';
import { Provider } from 'react-redux';
import { connect, makeStore } from '../store';
import '../styles.css';

// The stored state must be read before the effects of a page change it. The server runs no effects.
const useFirstEffect = typeof window === 'undefined' ? useEffect : useLayoutEffect;

export default function App({ Component, pageProps }: AppProps) {
  // The server makes a store for each request, so that no visitor sees the state of another.
  const [store] = useState(makeStore);
  useFirstEffect(() => connect(store), [store]);
  useEffect(() => {
    const failed = (error: unknown) => console.warn('the shop will not work offline', error);
    navigator.serviceWorker?.register('/sw.js').catch(failed);
  }, []);
  return (
    <Provider store={store}>
      <Component {...pageProps} />
    </Provider>
  );
}
