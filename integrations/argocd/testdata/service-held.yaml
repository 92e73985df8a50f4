apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata:
  name: shop-web
  generation: 2
  resourceVersion: "4711"
status:
  observedGeneration: 2
  conditions:
  - type: Ready
    status: "False"
    reason: ReleaseHeld
    message: "web/AppService/shop-web: revision 5f6a7b8c9d is held back, because its release was aborted"
  - {type: Reconciling, status: "False", reason: ReleaseHeld}
  - {type: Stalled, status: "True", reason: ReleaseHeld}
  hold: {revision: 5f6a7b8c9d, instead: 0a1b2c3d4e, reason: Aborted}
