apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata:
  name: shop
  generation: 1
  resourceVersion: "4711"
