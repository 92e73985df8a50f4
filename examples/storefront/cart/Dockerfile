# In examples/storefront: docker build --file cart/Dockerfile --tag storefront-cart .
FROM node:26-slim AS build
WORKDIR /source
COPY . .
RUN npm ci && npm run build --workspace cart

FROM node:26-slim
COPY --from=build /source/cart/dist /app
# Node asks DNS for each new connection, so requests queue while DNS is slow. With 16 threads, eight lookups
# run at once instead of two.
ENV UV_THREADPOOL_SIZE=16
USER 1000
CMD ["node", "/app/main.cjs"]
