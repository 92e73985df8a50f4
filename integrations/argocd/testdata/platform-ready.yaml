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
    status: "True"
    reason: Available
    message: "8 of 8 components are ready"
  - {type: Reconciling, status: "False", reason: Available}
  - {type: Stalled, status: "False", reason: Available}
