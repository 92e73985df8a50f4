# The schema is read by introspection.
schema: ${API}/graphql
documents: graphql.ts
generates:
  generated/graphql/:
    preset: client
    config:
      useTypeImports: true
      scalars: {Decimal: string, Long: number, Timestamp: string}
importExtension: .js
