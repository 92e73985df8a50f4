# Lets kustomize change the names of ConfigMaps, Secrets and images in Orlop's kinds. docs/reference/cli.md has
# an example.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
configurations:
- fields.yaml
