# In examples/storefront: docker build --file web/Dockerfile --tag storefront-web .
FROM node:26-slim AS build
WORKDIR /source
COPY . .
RUN npm ci && npm run build --workspace web

FROM node:26-slim
COPY --from=build /source/web/.next/standalone /app
COPY --from=build /source/web/.next/static /app/web/.next/static
COPY --from=build /source/web/public /app/web/public
ENV HOSTNAME=0.0.0.0
# Node asks DNS for each new connection, so requests queue while DNS is slow. With 16 threads, eight lookups
# run at once instead of two.
ENV UV_THREADPOOL_SIZE=16
USER 1000
CMD ["node", "/app/web/server.js"]
