import type { GetServerSideProps } from 'next';
import { useEffect } from 'react';
import { Catalogue } from '../components/Catalogue';
import { Page } from '../components/Page';
import { publicQuery } from '../lib/page';
import { CATALOGUE, type Product, type Products } from '../lib/product';
import { useAppDispatch } from '../store';
import { catalogue } from '../store/catalogue';

interface Props {
  products: Product[];
  search: string;
}

export const getServerSideProps: GetServerSideProps<Props> = async (context) => {
  const { products } = await publicQuery<Products>(context, CATALOGUE);
  return { props: { products: products.items, search: String(context.query.search ?? '') } };
};

export default function Home({ products, search }: Props) {
  const dispatch = useAppDispatch();
  useEffect(() => void dispatch(catalogue.actions.seen(products)), [dispatch, products]);
  return (
    <Page title="Catalogue">
      <Catalogue key={search} products={products} firstSearch={search} />
    </Page>
  );
}
