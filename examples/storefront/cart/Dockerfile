# In examples/storefront: docker build --file cart/Dockerfile --tag storefront-cart .
FROM node:24-slim AS build
WORKDIR /source
COPY . .
RUN npm ci && npm run build --workspace cart

FROM node:24-slim
COPY --from=build /source/cart/dist /app
# Node looks up an address for each new connection, two at a time, and a pod would first try three search domains.
# While DNS is slow, the lookups would queue for longer than a request waits.
ENV RES_OPTIONS=ndots:4 UV_THREADPOOL_SIZE=16
USER 1000
CMD ["node", "/app/main.cjs"]
