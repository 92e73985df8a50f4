// Three clients with their default settings, and the types of GraphQL Code Generator.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { ApolloClient, CombinedGraphQLErrors, HttpLink, InMemoryCache } from "@apollo/client";
import { PersistedQueryLink } from "@apollo/client/link/persisted-queries";
import { Client, fetchExchange } from "@urql/core";
import { request } from "graphql-request";
import { graphql } from "./generated/graphql/index.js";

const { API = "", EMAIL = "", PASSWORD = "" } = process.env;
const login = await fetch(`${API}/auth/login`, {
  method: "POST",
  headers: { "content-type": "application/json" },
  body: JSON.stringify({ email: EMAIL, password: PASSWORD }),
});
const { accessToken } = (await login.json()) as { accessToken: string };
const [uri, headers] = [`${API}/graphql`, { authorization: `Bearer ${accessToken}` }];

const create = graphql(`
  mutation Create($input: NewProduct!) { createProduct(input: $input) { id name price version } }
`);
const find = graphql(`
  query Find($name: String!, $after: String) {
    products(where: { name: { eq: $name } }, after: $after) { items { id price cost } next count }
  }
`);
const variables = { name: "desk" };

const link = new HttpLink({ uri, headers });
const apollo = new ApolloClient({ link, cache: new InMemoryCache() });
const created = await apollo.mutate({ mutation: create, variables: { input: { name: "desk", price: "80" } } });
const version: number | undefined = created.data?.createProduct?.version;
assert.equal(version, 1);
await assert.rejects(
  apollo.mutate({ mutation: create, variables: { input: variables } }),
  (error) => CombinedGraphQLErrors.is(error) && error.errors[0]?.extensions?.code === "CONFLICT",
);
const anonymous = new ApolloClient({ link: new HttpLink({ uri }), cache: new InMemoryCache() });
await assert.rejects(
  anonymous.query({ query: find, variables }),
  (error) => CombinedGraphQLErrors.is(error) && error.errors[0]?.extensions?.code === "TOKEN_MISSING",
);

const sha256 = (text: string) => createHash("sha256").update(text).digest("hex");
const hashing = new PersistedQueryLink({ sha256, useGETForHashedQueries: true }).concat(link);
const urql = new Client({ url: uri, exchanges: [fetchExchange], fetchOptions: { headers } });
for (const data of [
  // It is first, so that the API does not know the hash yet.
  (await new ApolloClient({ link: hashing, cache: new InMemoryCache() }).query({ query: find, variables })).data,
  (await apollo.query({ query: find, variables })).data,
  (await urql.query(find, variables)).data,
  await request(uri, find, variables, headers),
]) {
  assert.deepEqual([data?.products.count, data?.products.items[0]?.price], [1, "80"]);
}
