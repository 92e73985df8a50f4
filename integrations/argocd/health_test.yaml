tests:
- inputPath: testdata/platform-new.yaml
  healthStatus:
    status: Progressing
    message: "the operator has not processed this spec yet"
- inputPath: testdata/platform-outdated.yaml
  healthStatus:
    status: Progressing
    message: "the operator has not processed this spec yet"
- inputPath: testdata/platform-corrected.yaml
  healthStatus:
    status: Progressing
    message: "the operator has not processed this spec yet"
- inputPath: testdata/platform-ready.yaml
  healthStatus:
    status: Healthy
    message: "8 of 8 components are ready"
- inputPath: testdata/platform-starting.yaml
  healthStatus:
    status: Progressing
    message: "web/Deployment/shop-web-5f6a7b8c9d: 0 of 3 replicas are ready (+2 more)"
- inputPath: testdata/platform-broken.yaml
  healthStatus:
    status: Degraded
    message: "web/Deployment/shop-web-5f6a7b8c9d: image 'web:2' cannot be pulled; correct `image`"
- inputPath: testdata/platform-gated.yaml
  healthStatus:
    status: Suspended
    message: "web/Deployment/shop-web-5f6a7b8c9d: it is ready and waits to be promoted; run `orlop release promote`, or `orlop release abort`"
- inputPath: testdata/database-ready.yaml
  healthStatus:
    status: Healthy
    message: "the database accepts connections"
- inputPath: testdata/database-pending.yaml
  healthStatus:
    status: Progressing
    message: "db/StatefulSet/shop-db: its volume is not bound"
- inputPath: testdata/cache-without-replica.yaml
  healthStatus:
    status: Progressing
    message: "cache/CacheTier/shop-cache: shard 1 has no replica"
- inputPath: testdata/broker-full.yaml
  healthStatus:
    status: Degraded
    message: "mq/BrokerTier/shop-mq: its volume is full"
- inputPath: testdata/service-new.yaml
  healthStatus:
    status: Progressing
    message: "the operator has not processed this spec yet"
- inputPath: testdata/service-first-migration.yaml
  healthStatus:
    status: Progressing
    message: "web/Job/shop-web-migrate: the migration runs"
- inputPath: testdata/service-starting.yaml
  healthStatus:
    status: Progressing
    message: "web/Deployment/shop-web-5f6a7b8c9d: 0 of 3 replicas are ready"
- inputPath: testdata/service-paused.yaml
  healthStatus:
    status: Suspended
    message: "the release of revision 5f6a7b8c9d is paused"
- inputPath: testdata/service-gated.yaml
  healthStatus:
    status: Suspended
    message: "web/Deployment/shop-web-5f6a7b8c9d: it is ready and waits to be promoted; run `orlop release promote`, or `orlop release abort`"
- inputPath: testdata/service-draining.yaml
  healthStatus:
    status: Healthy
    message: "3 of 3 replicas are ready"
- inputPath: testdata/service-released.yaml
  healthStatus:
    status: Healthy
    message: "3 of 3 replicas are ready"
- inputPath: testdata/service-held.yaml
  healthStatus:
    status: Degraded
    message: "web/AppService/shop-web: revision 5f6a7b8c9d is held back, because its release was aborted"
- inputPath: testdata/workers-idle.yaml
  healthStatus:
    status: Healthy
    message: "no worker is needed"
- inputPath: testdata/workers-gated.yaml
  healthStatus:
    status: Suspended
    message: "receipts/WorkerPool/shop-receipts: a new revision waits to be promoted"
- inputPath: testdata/database-unprotected.yaml
  healthStatus:
    status: Healthy
    message: "the primary accepts connections"
- inputPath: testdata/database-restoring.yaml
  healthStatus:
    status: Progressing
    message: "db/DatabaseTier/shop-db: the Restore 'noon' runs: the data is replaced"
- inputPath: testdata/backup-running.yaml
  healthStatus:
    status: Progressing
    message: "before-import/Backup/before-import: the backup is not complete yet"
- inputPath: testdata/backup-complete.yaml
  healthStatus:
    status: Healthy
    message: "the backup is complete"
- inputPath: testdata/backup-expired.yaml
  healthStatus:
    status: Degraded
    message: "before-import/Backup/before-import: the backup is older than `backup.keep`, and was removed from its store"
- inputPath: testdata/restore-running.yaml
  healthStatus:
    status: Progressing
    message: "noon/Restore/noon: the target can be reached"
- inputPath: testdata/restore-succeeded.yaml
  healthStatus:
    status: Healthy
    message: "the data is restored; replaced data stays on the volume until `confirmed` is true"
- inputPath: testdata/restore-refused.yaml
  healthStatus:
    status: Degraded
    message: "noon/Restore/noon: the database has no data from before the Restore 'night'"
- inputPath: testdata/restore-failed.yaml
  healthStatus:
    status: Degraded
    message: "noon/Restore/noon: the Job has failed"
- inputPath: testdata/environment-claimed.yaml
  healthStatus:
    status: Degraded
    message: "shop/Namespace/shop: belongs to Environment/production"
- inputPath: testdata/environment-namespace-ready.yaml
  healthStatus:
    status: Healthy
    message: "the namespace has the settings"
