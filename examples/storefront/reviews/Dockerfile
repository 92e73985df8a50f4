# In examples/storefront: docker build --file reviews/Dockerfile --tag storefront-reviews .
FROM node:26-slim AS build
WORKDIR /source
COPY . .
RUN npm ci && npm run build --workspace reviews

FROM node:26-slim
COPY --from=build /source/reviews/dist /app
USER 1000
CMD ["node", "/app/main.cjs"]
