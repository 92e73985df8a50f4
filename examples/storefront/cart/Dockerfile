# In examples/storefront: docker build --file cart/Dockerfile --tag storefront-cart .
FROM node:24-slim AS build
WORKDIR /source
COPY . .
RUN npm ci && npm run build --workspace cart

FROM node:24-slim
COPY --from=build /source/cart/dist /app
USER 1000
CMD ["node", "/app/main.cjs"]
