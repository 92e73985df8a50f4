apiVersion: orlop.dev/v1alpha1
kind: EnvironmentNamespace
metadata:
  name: shop
  generation: 1
  resourceVersion: "4711"
status:
  observedGeneration: 1
  conditions:
  - type: Ready
    status: "True"
    reason: Available
    message: "the namespace has the settings"
  - {type: Reconciling, status: "False", reason: Available}
  - {type: Stalled, status: "False", reason: Available}
