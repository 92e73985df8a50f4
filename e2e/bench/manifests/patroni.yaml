# Three nodes of Patroni with its default settings. IMAGE is replaced by Orlop's image of PostgreSQL,
# and NAMESPACE by the namespace of the benchmark.
apiVersion: v1
kind: ServiceAccount
metadata: {name: patroni}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: patroni}
rules:
- apiGroups: [""]
  resources: [configmaps, pods]
  verbs: [get, list, watch, create, patch, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: patroni}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: patroni}
subjects: [{kind: ServiceAccount, name: patroni}]
---
apiVersion: v1
kind: Service
metadata: {name: patroni}
spec:
  selector: {app: patroni, role: primary}
  ports: [{port: 5432}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: patroni}
spec:
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: patroni}}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  template:
    metadata:
      labels: {app: patroni, cluster-name: patroni}
    spec:
      serviceAccountName: patroni
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: patroni}}}
      volumes: [{name: tmp, emptyDir: {}}]
      containers:
      - name: patroni
        image: IMAGE
        # The group of the volume makes the directory too open for PostgreSQL.
        command: [tini-static, --, sh, -c, "mkdir -p /data/pgdata && chmod 700 /data/pgdata && exec patroni"]
        securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
        volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]
        readinessProbe: {httpGet: {path: /readiness, port: 8008}, periodSeconds: 2}
        env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: PYTHONPYCACHEPREFIX, value: /tmp/python}
        - name: PATRONI_CONFIGURATION
          value: |
            scope: patroni
            name: $(POD_NAME)
            kubernetes: {namespace: NAMESPACE, labels: {app: patroni}}
            restapi: {listen: "0.0.0.0:8008", connect_address: "$(POD_IP):8008"}
            bootstrap:
              dcs: {postgresql: {use_pg_rewind: true}}
              initdb: [data-checksums]
            postgresql:
              listen: "0.0.0.0:5432"
              connect_address: "$(POD_IP):5432"
              data_dir: /data/pgdata
              pgpass: /tmp/pgpass
              parameters: {unix_socket_directories: /tmp}
              pg_hba: [local all all trust, host all all all scram-sha-256, host replication all all scram-sha-256]
              authentication:
                superuser: {username: postgres, password: benchmark}
                replication: {username: standby, password: benchmark}
