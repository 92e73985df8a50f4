# One Application of Argo CD for each environment. Each follows a branch, so a merge promotes a change.
# Set `repoURL` to your copy of this repository.
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata:
  name: storefront
spec:
  goTemplate: true
  goTemplateOptions: [missingkey=error]
  generators:
    - list:
        elements:
          - { environment: dev, branch: main }
          - { environment: staging, branch: staging }
          - { environment: production, branch: production }
  template:
    metadata:
      name: "storefront-{{.environment}}"
    spec:
      project: default
      source:
        repoURL: https://git.example/team/orlop.git
        targetRevision: "{{.branch}}"
        path: examples/storefront
        directory: { include: app.yaml }
      destination:
        server: https://kubernetes.default.svc
        namespace: "storefront-{{.environment}}"
      syncPolicy:
        automated: { prune: true, selfHeal: true }
