// Written by `orlop client ts`. Changes are lost when it runs again.
import createClient, { type ClientOptions } from "openapi-fetch";
import type { components, paths } from "./schema.js";

/** The declared types, for example `Types["Product"]` and `Types["NewProduct"]`. */
export type Types = components["schemas"];

export interface Options extends ClientOptions {
  /** Address of the API with its base path, for example `https://shop.example.com/api`. */
  baseUrl: string;
  /** Returns the access token for a request. */
  token?: () => string | undefined | Promise<string | undefined>;
}

export function connect({ token, ...options }: Options) {
  const client = createClient<paths>({
    // The API expects lists with commas between their values.
    querySerializer: { array: { style: "form", explode: false } },
    ...options,
  });
  client.use({
    async onRequest({ request }) {
      const value = await token?.();
      if (value) request.headers.set("Authorization", `Bearer ${value}`);
    },
  });
  return client;
}
