import NextLink from 'next/link';
import type { ComponentPropsWithoutRef } from 'react';
import { useOnline } from '../lib/useOnline';

/** Without a network, a link loads a whole page, which the service worker has. */
export function Link(props: ComponentPropsWithoutRef<'a'> & { href: string }) {
  return useOnline() ? <NextLink prefetch={false} {...props} /> : <a {...props} />;
}

/** The way on from a page that has nothing to show. */
export function CatalogueLink() {
  return (
    <Link href="/" className="underline">
      Go to the catalogue
    </Link>
  );
}
