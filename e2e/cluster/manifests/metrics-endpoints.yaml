# The API server of Kubernetes 1.33 finds an aggregated API by its Endpoints, not by its EndpointSlice.
apiVersion: v1
kind: Endpoints
metadata:
  name: metrics-server
  namespace: kube-system
  labels:
    endpointslice.kubernetes.io/skip-mirror: "true"
subsets:
- addresses:
  - {ip: "${HOST}"}
  ports:
  - {name: https, port: ${METRICS_PORT}}
