import { useId } from 'react';
import type { Product } from '../lib/product';

/** The outline of each shape in a square of 200, and the lines of its handle and its spout. */
const SHAPES: Record<Product['shape'], { body: string; lines?: string }> = {
  mug: { body: 'M54 66h80v86q0 14-14 14H68q-14 0-14-14z', lines: 'M132 86c36-6 36 58 0 52' },
  bowl: { body: 'M26 96h148c0 34-22 56-50 63v7H76v-7c-28-7-50-29-50-63z' },
  vase: { body: 'M83 30h34c-8 14-8 28-2 40 30 26 34 64 9 96H76c-25-32-21-70 9-96 6-12 6-26-2-40z' },
  teapot: {
    body: 'M76 78q6-10 18-11a8 8 0 1 1 12 0q12 1 18 11c34 16 38 66 4 88H72c-34-22-30-72 4-88z',
    lines: 'M142 100c36-10 38 46 2 44M56 136c-20-4-16-28-30-42',
  },
  jug: {
    body: 'M56 44h66c-6 22-4 34 6 52 12 24 10 50-2 70H70c-12-20-14-46-2-70 10-18 8-34-12-52z',
    lines: 'M118 62c44-4 42 52 16 62',
  },
  planter: { body: 'M46 80h108v20h-7l-11 66H64l-11-66h-7z' },
};

/** A drawing of the product: bare clay, dipped into its glaze. */
export function Picture({ product: { shape, glaze } }: { product: Product }) {
  const outline = useId();
  const { body, lines } = SHAPES[shape];
  return (
    <svg viewBox="0 0 200 200" aria-hidden="true" className="w-full rounded-2xl bg-white">
      <rect width="200" height="200" fill={glaze} opacity="0.14" />
      <rect y="156" width="200" height="44" fill={glaze} opacity="0.1" />
      <ellipse cx="104" cy="166" rx="56" ry="5" opacity="0.14" />
      {lines && <path d={lines} fill="none" stroke={glaze} strokeWidth="10" strokeLinecap="round" />}
      <clipPath id={outline}>
        <path d={body} />
      </clipPath>
      <g clipPath={`url(#${outline})`}>
        <rect width="200" height="200" fill="#d8bfa0" />
        <path d="M0 0h200v138c-40 12-60-4-96 4S40 150 0 138z" fill={glaze} />
        <ellipse cx="52" cy="100" rx="30" ry="110" fill="white" opacity="0.14" />
        <ellipse cx="168" cy="110" rx="50" ry="120" opacity="0.1" />
      </g>
    </svg>
  );
}
