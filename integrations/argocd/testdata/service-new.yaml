apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata:
  name: shop-web
  generation: 1
  resourceVersion: "4711"
