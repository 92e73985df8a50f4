//! The shortest steps for faults that were found once. A seed would reach each of them only now and then.

use anyhow::Result;

use crate::{live, parse};

macro_rules! lives {
    ($($name:ident: $engine:literal, $steps:literal;)*) => {$(
        #[tokio::test]
        #[ignore = "takes some minutes: cargo xtask soak lives"]
        async fn $name() -> Result<()> {
            live($engine, &parse($steps)?).await
        }
    )*};
}

lives! {
    postgres_is_protected_after_a_restore_to_before_a_failover:
        "postgres", "start:postgres.standbys=1 lose-all-pods lose-all-pods lose-all-pods restore:3";
    postgres_has_a_way_out_when_its_primary_is_lost_while_the_standby_is_away:
        "postgres", "start:postgres.standbys=1 keep-away:1 +lose-volume:0";
    postgres_has_standbys_and_backups_with_strict_settings_for_sessions:
        "postgres", r#"start:postgres.parameters={"default_transaction_isolation":"serializable","idle_session_timeout":"2s"}
                       usual:postgres.standbys=1 lose-pod:0 rename:data"#;
    postgres_undoes_an_undo_that_has_run_on_a_removed_standby:
        "postgres", "start:postgres.standbys=1 keep-away:0 restore:0 usual:postgres.standbys=0 undo undo";
    postgres_gets_new_passwords_when_its_nodes_share_a_machine:
        "postgres", r#"start:nodeSelector={"kubernetes.io/hostname":"node-1"} +toggle:backup +usual:postgres.standbys=1
                       lose-secret lose-secret"#;
    mongodb_offers_no_undo_to_old_data_whose_volume_is_lost:
        "mongodb", "start restore:0 usual:mongodb.members=3 lose-volume:0 undo";
    mongodb_archives_right_after_the_loss_of_its_keys:
        "mongodb", "start lose-secret:keys";
    mongodb_gets_its_store_back_after_an_undo_to_an_empty_database:
        "mongodb", "start lose-volume:0 undo";
    mongodb_takes_no_data_from_the_volumes_of_removed_members:
        "mongodb", "start:mongodb.members=3 toggle:backup usual:mongodb.members=1 reapply-changed:mongodb.members=3";
    a_cache_that_is_applied_again_with_fewer_replicas_keeps_the_keys_of_its_last_primary:
        "replicated", "start:valkey.replicasPerShard=1 lose-volume:0 +lose-pod:0 +reapply-changed:valkey.replicasPerShard=0 \
                       reapply usual:valkey.replicasPerShard=1 keep-away:0 +reapply-changed:valkey.replicasPerShard=0";
    a_shard_that_is_applied_again_without_replicas_keeps_the_keys_of_its_last_primary:
        "sharded", "start:valkey.replicasPerShard=1 keep-away:0 +reapply-changed:valkey.replicasPerShard=0 reapply";
    a_shard_that_has_started_empty_keeps_its_keys_when_removed_replicas_return:
        "sharded", "start:valkey.replicasPerShard=1 keep-away:2 usual:valkey.replicasPerShard=0 lose-volume:1 \
                    lose-volume:1 usual:valkey.replicasPerShard=1";
    a_shard_with_more_nodes_than_zones_names_its_fix:
        "sharded", "start:valkey.replicasPerShard=0 wrong:valkey.replicasPerShard=3";
    rabbitmq_forms_no_second_cluster_from_the_volumes_of_removed_nodes:
        "rabbitmq", "start:rabbitmq.nodes=3 usual:rabbitmq.nodes=1 move:claims +lose-secret usual:rabbitmq.nodes=3";
    kafka_does_not_get_requeued_dead_letters_back_when_it_is_killed:
        "kafka", "start requeue lose-all-pods requeue";
    kafka_with_three_nodes_survives_its_secrets_and_requeues_for_one_pool:
        "kafka", "start:kafka.nodes=3 requeue lose-secret lose-volume:1 move:claims";
}
