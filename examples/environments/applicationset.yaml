# One Application of Argo CD for each folder in `overlays`. Set both `repoURL` to your copy of this repository.
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata:
  name: notes
spec:
  goTemplate: true
  goTemplateOptions: [missingkey=error]
  generators:
  - git:
      repoURL: https://git.example/team/orlop.git
      revision: main
      directories:
      - path: examples/environments/overlays/*
  template:
    metadata:
      name: "notes-{{.path.basename}}"
    spec:
      project: default
      source:
        repoURL: https://git.example/team/orlop.git
        targetRevision: main
        path: "{{.path.path}}"
      destination:
        server: https://kubernetes.default.svc
        namespace: "notes-{{.path.basename}}"
      syncPolicy:
        automated: {prune: true, selfHeal: true}
