# In examples/storefront: docker build --file web/Dockerfile --tag storefront-web .
FROM node:24-slim AS build
WORKDIR /source
COPY . .
RUN npm ci && npm run build --workspace web

FROM node:24-slim
COPY --from=build /source/web/.next/standalone /app
COPY --from=build /source/web/.next/static /app/web/.next/static
COPY --from=build /source/web/public /app/web/public
ENV HOSTNAME=0.0.0.0
# Node looks up an address for each new connection, two at a time, and a pod would first try three search domains.
# While DNS is slow, the lookups would queue for longer than a request waits.
ENV RES_OPTIONS=ndots:4 UV_THREADPOOL_SIZE=16
USER 1000
CMD ["node", "/app/web/server.js"]
