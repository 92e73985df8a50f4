apiVersion: orlop.dev/v1alpha1
kind: AppPlatform
metadata:
  name: shop
  generation: 2
  resourceVersion: "4711"
status:
  observedGeneration: 2
  conditions:
  - type: Ready
    status: "False"
    reason: Starting
    message: "web/Deployment/shop-web-5f6a7b8c9d: 0 of 3 replicas are ready (+2 more)"
  - {type: Reconciling, status: "True", reason: Starting}
  - {type: Stalled, status: "False", reason: Starting}
