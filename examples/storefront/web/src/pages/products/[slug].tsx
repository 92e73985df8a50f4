import type { GetServerSideProps } from 'next';
import dynamic from 'next/dynamic';
import { Page } from '../../components/Page';
import { Picture } from '../../components/Picture';
import { ProductGrid, Rating } from '../../components/ProductGrid';
import { publicQuery } from '../../lib/page';
import { PRODUCT, type Product, type Products, price } from '../../lib/product';
import { useAppDispatch } from '../../store';
import { changeQuantity } from '../../store/cart';

const Reviews = dynamic(() => import('../../components/Reviews'), { ssr: false });

// `related` comes from the recommendations service.
const BY_SLUG = `query ($slug: String) {
  products(where: { slug: { eq: $slug } }, limit: 1) { items { ${PRODUCT} related { product } } }
}`;
const BY_IDS = `query ($ids: [ID!]) { products(where: { id: { in: $ids } }, limit: 4) { items { ${PRODUCT} } } }`;

interface Props {
  product: Product;
  others: Product[];
}

export const getServerSideProps: GetServerSideProps<Props> = async (context) => {
  type Found = { products: { items: (Product & { related: { product: string }[] | null })[] } };
  const [found] = (await publicQuery<Found>(context, BY_SLUG, { slug: context.params?.slug })).products.items;
  if (!found) return { notFound: true };
  const { related, ...product } = found;
  const ids = related?.map((other) => other.product) ?? [];
  const others = ids.length > 0 ? (await publicQuery<Products>(context, BY_IDS, { ids })).products.items : [];
  return { props: { product, others } };
};

export default function ProductPage({ product, others }: Props) {
  const dispatch = useAppDispatch();
  return (
    <Page title={product.name}>
      <div className="grid items-center gap-8 md:grid-cols-[2fr_3fr] md:gap-14">
        <Picture product={product} />
        <div className="grid justify-items-start gap-4">
          <h1>{product.name}</h1>
          <p className="text-2xl">
            {price(product.priceCents)} <Rating product={product} />
          </p>
          <p className="max-w-prose text-stone-600">{product.description}</p>
          <button type="button" className="button" onClick={() => dispatch(changeQuantity(product, 1))}>
            Add to cart
          </button>
        </div>
      </div>
      {others.length > 0 && (
        <section className="grid gap-4">
          <h2>Often bought together</h2>
          <ProductGrid products={others} />
        </section>
      )}
      <section className="grid gap-4">
        <h2>Reviews</h2>
        <Reviews key={product.id} product={product.id} />
      </section>
    </Page>
  );
}
