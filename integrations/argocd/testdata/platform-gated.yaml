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
    reason: AwaitingPromotion
    message: "web/Deployment/shop-web-5f6a7b8c9d: it is ready and waits to be promoted; run `orlop release promote`, or `orlop release abort`"
  - {type: Reconciling, status: "True", reason: AwaitingPromotion}
  - {type: Stalled, status: "False", reason: AwaitingPromotion}
