import { useState } from 'react';
import type { Product } from '../lib/product';
import { useOnline } from '../lib/useOnline';
import { api } from '../store/api';
import { ProductGrid } from './ProductGrid';

/** All products with a search. The form also works before the scripts have loaded, as `/?search=mug`. */
export function Catalogue({ products, firstSearch = '' }: { products: Product[]; firstSearch?: string }) {
  const [search, setSearch] = useState(firstSearch);
  const words = search.toLowerCase().split(/\s+/);
  // The API searches all products. Until it answers, and without a network, the page searches those that it has.
  const { currentData } = api.useSearchQuery(search, { skip: !useOnline() || !search.trim() });
  const found =
    currentData ??
    products.filter(({ name, description }) =>
      words.every((word) => ` ${name} ${description}`.toLowerCase().includes(` ${word}`)),
    );
  return (
    <>
      <div className="flex flex-wrap items-end justify-between gap-6">
        <div>
          <h1>Stoneware for every day</h1>
          <p className="mt-2 text-stone-600">Thrown on the wheel, dipped once, and fired twice.</p>
        </div>
        <form action="/" className="w-full sm:w-72">
          <label>
            Search
            <input
              type="search"
              name="search"
              className="field"
              placeholder="blue mug"
              maxLength={200}
              value={search}
              onChange={(event) => setSearch(event.target.value)}
            />
          </label>
        </form>
      </div>
      {found.length === 0 && <p role="status">No product was found.</p>}
      <ProductGrid products={found} />
    </>
  );
}
