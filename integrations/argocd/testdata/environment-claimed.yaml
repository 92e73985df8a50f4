apiVersion: orlop.dev/v1alpha1
kind: Environment
metadata:
  name: staging
  generation: 1
  resourceVersion: "4711"
status:
  observedGeneration: 1
  conditions:
  - type: Ready
    status: "False"
    reason: NameTaken
    message: "shop/Namespace/shop: belongs to Environment/production"
  - {type: Reconciling, status: "False", reason: NameTaken}
  - {type: Stalled, status: "True", reason: NameTaken}
