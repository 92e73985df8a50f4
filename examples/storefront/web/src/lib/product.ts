export interface Product {
  id: string;
  slug: string;
  name: string;
  description: string;
  priceCents: number;
  shape: 'mug' | 'bowl' | 'vase' | 'teapot' | 'jug' | 'planter';
  glaze: string;
  rating?: { stars: number; count: number } | null;
}

/** `rating` comes from the reviews service. The API joins it to the products. */
export const PRODUCT = 'id slug name description priceCents shape glaze rating { stars count }';

/** The catalogue is one page of the API, so that the browser can store it and search it offline. */
export const CATALOGUE = `{ products(sort: [{ createdAt: ASC }], limit: 200) { items { ${PRODUCT} } } }`;

/** Finds the products that have a word beginning like each of these, by the index `words` in app.yaml. */
export const SEARCH = `query ($words: String) {
  products(where: { search: $words }, sort: [{ createdAt: ASC }], limit: 200) { items { ${PRODUCT} } }
}`;

export interface Products {
  products: { items: Product[] };
}

const euros = new Intl.NumberFormat('en', { style: 'currency', currency: 'EUR' });

export const price = (cents: number): string => euros.format(cents / 100);
