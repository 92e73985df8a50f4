// Loads the reviews from their own service by module federation, so that they are released without this frontend.

import { createInstance } from '@module-federation/runtime';
import React, { type ComponentType, useCallback, useEffect, useState } from 'react';
import type { ReviewsProps } from '../../../reviews/ui/review';
import { request as send } from '../lib/http';
import { useAppDispatch, useAppSelector } from '../store';
import { authorization } from '../store/session';
import { Problem } from './Problem';

type Module = { default: ComponentType<ReviewsProps> };

const federation = createInstance({
  name: 'web',
  remotes: [{ name: 'reviews', entry: '/modules/reviews/entry.js' }],
  shared: {
    react: {
      version: React.version,
      lib: () => React,
      shareConfig: { singleton: true, requiredVersion: false },
    },
  },
});

export default function Reviews({ product }: { product: string }) {
  const dispatch = useAppDispatch();
  const isSignedIn = useAppSelector((state) => Boolean(state.session.user));
  const [module, setModule] = useState<Module | Error | null>(null);
  useEffect(() => void federation.loadRemote<Module>('reviews/Reviews').then(setModule, setModule), []);
  const request: ReviewsProps['request'] = useCallback(
    async (method, path, body) => send(method, path, body, body && (await dispatch(authorization()))),
    [dispatch],
  );
  if (module instanceof Error) return <Problem error={{ message: 'The reviews are not available.' }} />;
  return module && <module.default product={product} isSignedIn={isSignedIn} request={request} />;
}
