// The client of `orlop client ts`.
import assert from "node:assert/strict";
import { type Types, connect } from "./generated/rest/index.js";

const { API = "", EMAIL = "", PASSWORD = "" } = process.env;
let token: string | undefined;
const api = connect({ baseUrl: API, token: () => token });

assert.equal((await api.GET("/orders")).error?.status, 401);
token = (await api.POST("/auth/login", { body: { email: EMAIL, password: PASSWORD } })).data?.accessToken;

const lamp: Types["NewProduct"] = { name: "lamp & shade", price: "19.5" };
const { data: product, response } = await api.POST("/products", { body: lamp });
assert.ok(product);
const target = { path: { id: product.id }, header: { "If-Match": response.headers.get("etag") ?? "" } };
assert.equal((await api.PATCH("/products/{id}", { params: target, body: { cost: 9 } })).data?.cost, 9);
assert.equal((await api.DELETE("/products/{id}", { params: target })).error?.status, 412);

await api.POST("/orders", { body: { items: [{ product: product.id }] } });
const orders = await api.GET("/orders", {
  params: { query: { "state.in": ["new", "paid"], sort: ["-createdAt", "note"], include: ["customer", "items.product"] } },
});
const included = orders.data?.items[0]?.items?.[0]?.product;
assert.equal(typeof included === "object" && included?.name, lamp.name);
const count = await api.GET("/products/count", { params: { query: { "name.in": [lamp.name, "other"] } } });
assert.equal(count.data?.count, 1);

// @ts-expect-error: a price is a string.
assert.equal((await api.POST("/products", { body: { name: "a", price: 1 } })).error?.status, 422);
