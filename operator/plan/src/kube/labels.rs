//! Labels and annotations of the objects that the operator creates.
//!
//! `app.kubernetes.io/instance` is not set: Argo CD's label tracking would claim such objects and
//! prune them.

use std::collections::BTreeMap;

/// Label: creator of the object. Its value is [`ORLOP`]. Watches select objects by it.
pub const MANAGED_BY: &str = "app.kubernetes.io/managed-by";
pub const ORLOP: &str = "orlop";
/// Label: name of the component.
pub const NAME: &str = "app.kubernetes.io/name";
/// [`NAME`] of the operator's own pods.
pub const OPERATOR: &str = "orlop-operator";
/// Label of a Namespace: name of the additional operator that reconciles its objects.
pub const SERVED_BY: &str = "orlop.dev/operator";
/// Label: name of the application.
pub const PART_OF: &str = "app.kubernetes.io/part-of";
/// Label: UID of the owner.
pub const OWNER: &str = "orlop.dev/owner";
/// Label: kind of the owner, for example `AppService`.
pub const OWNER_KIND: &str = "orlop.dev/owner-kind";
/// Label: name of the owner.
pub const OWNER_NAME: &str = "orlop.dev/owner-name";
/// Annotation of an adopted object with pods: UID of the earlier owner, which stays in the labels of
/// the pods.
pub const PODS_OWNER: &str = "orlop.dev/pods-owner";
/// Label: revision of a service or a worker pool, or of the spec of a job.
pub const REVISION: &str = "orlop.dev/revision";
/// Prefix of a label on pods that can write to a claim. A hash of the claim's name follows.
pub const WRITER_OF: &str = "orlop.dev/writer-of-";
/// Label: purpose of a Job and its pods. `migrate`, or `check-` and the name of the check. A pod of `orlop run` has `run`.
pub const JOB: &str = "orlop.dev/job";
/// Annotation of a new AppService: the component for whose migration its first pods wait.
pub const AWAITED_MIGRATION: &str = "orlop.dev/awaited-migration";
/// Label of the pod of a broker's Job: name of the BrokerTier. That pod has no labels of an owner.
pub const TASK_OF: &str = "orlop.dev/task-of";
/// Annotation of a migration's Job: start time of the release that needs it. A later release of the
/// same revision runs the migration again.
pub const BEGUN: &str = "orlop.dev/begun";
/// Annotation of a ControllerRevision whose migration has succeeded.
pub const MIGRATED: &str = "orlop.dev/migrated";
/// Label that Kubernetes sets on the pods of a Job: UID of the Job.
pub const JOB_UID: &str = "batch.kubernetes.io/controller-uid";
/// Annotation of a pod template: the pods must have been created after this time.
pub const FRESH_SINCE: &str = "orlop.dev/fresh-since";
/// Label that Kubernetes sets on an EndpointSlice: name of its Service.
pub const SERVICE_NAME: &str = "kubernetes.io/service-name";
/// Label: shard of a cache node, from 0.
pub const SHARD: &str = "orlop.dev/shard";
/// Label: index of a cache node in its shard, from 0, or of a further node of a database, from 1.
pub const NODE_INDEX: &str = "orlop.dev/node-index";
/// Label: `proxy` on the pods of a cache's proxy. On those of a database: `primary`, `standby`,
/// `backup`, `restore` or `drill`.
pub const ROLE: &str = orlop_contract::postgres::ROLE_LABEL;
/// [`ROLE`] of a backup server's pod and of its claim.
pub const BACKUP_ROLE: &str = "backup";
/// [`ROLE`] of the pods of a restore's Jobs.
pub const RESTORE_ROLE: &str = "restore";
/// Label of the pod of a MongoDB's backup server: its name. Jobs that share its volume run beside it.
pub const BACKUP_SERVER: &str = "orlop.dev/backup-server";
/// Label that Kubernetes sets on the pod of a StatefulSet: its name.
pub const POD_NAME: &str = "statefulset.kubernetes.io/pod-name";
/// Annotation of Patroni's ConfigMaps: UID of the Restore after which they were created.
pub const RESTORE: &str = "orlop.dev/restore";
/// Annotation of the pods of a cache's proxy: their configuration, mounted as a file.
pub const CACHE_CONFIG: &str = "orlop.dev/cache-config";
/// Annotation: fingerprint of the applied object. It changes when a field is removed.
pub const INTENT: &str = "orlop.dev/intent";
/// Annotation: fingerprints of the changes that admission policies have made to the applied object.
pub const ADMITTED: &str = "orlop.dev/admitted";
/// Annotation of a tier's StatefulSets: version of the code that built them. Without it, version 1.
pub const RENDERING: &str = "orlop.dev/rendering";
/// Annotation of a claim: its node has left its cluster, and other nodes have all its data. What remains on the
/// volume, such as the keys of a cache replica, is outdated.
pub const EMPTIED: &str = "orlop.dev/emptied";
/// Label of a generated Secret: its name in `secrets` of the application. Backups can select by it.
pub const GENERATED_SECRET: &str = "orlop.dev/generated-secret";
/// Annotation of a generated Secret: the length and the encoding of its value.
pub const GENERATED_WITH: &str = "orlop.dev/generated-with";
/// Annotation: resource version of the owner at the last write.
pub const OWNER_VERSION: &str = "orlop.dev/owner-version";
/// Annotation of an API's pods: their configuration, mounted as a file.
pub const API_CONFIG: &str = "orlop.dev/api-config";
/// Annotation of a worker pool's pods: their configuration, mounted as a file.
pub const WORKER_CONFIG: &str = "orlop.dev/worker-config";
/// Annotation of a pod template: fingerprint of the configuration that the pods read when they
/// start. Also of the ControllerRevision of pods that read ConfigMaps and Secrets without copies.
pub const CONFIG: &str = "orlop.dev/config";
/// Annotation of a ControllerRevision, a CronJob or a Job: numeric users of containers whose images
/// name their user.
pub const RUN_AS_USER: &str = "orlop.dev/run-as-user";

/// Annotation of an object with pods: how its pod template was fitted to the cluster.
pub const FIT: &str = "orlop.dev/fit";
/// Annotation of a pod template: fingerprint of the labels and annotations that the user declares.
pub const DECLARED: &str = "orlop.dev/declared-metadata";
/// Annotation of a ControllerRevision or a NetworkPolicy: the flows of its pods, as JSON.
pub const FLOWS: &str = "orlop.dev/flows";
/// Annotation of a component: the defaults that it has from an Environment, as JSON.
pub const INHERITED: &str = "orlop.dev/inherited";
/// Label that Kubernetes sets on a namespace: its name.
pub const NAMESPACE_NAME: &str = "kubernetes.io/metadata.name";
/// Label of a namespace: the level of the Pod Security Standards that its pods must meet.
pub const POD_SECURITY: &str = "pod-security.kubernetes.io/enforce";
/// Label of a node, and since Kubernetes 1.35 of its pods.
pub const ZONE: &str = "topology.kubernetes.io/zone";
/// Label of a node with its name.
pub const HOSTNAME: &str = "kubernetes.io/hostname";
/// Label of the nodes that run the control plane.
pub const CONTROL_PLANE: &str = "node-role.kubernetes.io/control-plane";

/// The label of pods that can write to this claim, whose name may be longer than that of a label.
pub fn writer_of(claim: &str) -> String {
    format!("{WRITER_OF}{}", super::stable::fingerprint(&claim.into()))
}

/// Label selector in the notation of the scale subresource: `key=value,...`.
pub(crate) fn selector_text(labels: &BTreeMap<String, String>) -> String {
    let pairs: Vec<_> = labels
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    pairs.join(",")
}
