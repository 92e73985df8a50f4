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
    reason: ImagePullFailed
    message: "web/Deployment/shop-web-5f6a7b8c9d: image 'web:2' cannot be pulled; correct `image`"
  - {type: Reconciling, status: "False", reason: ImagePullFailed}
  - {type: Stalled, status: "True", reason: ImagePullFailed}
