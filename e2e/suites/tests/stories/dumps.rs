//! `orlop db import` with real dumps of a database that has another name and another owner.

use std::env;

use anyhow::{Result, ensure};
use orlop_suites::{
    TestNamespace, WAIT_MAX,
    database::{Database, connect},
    fixture, in_namespace,
};
use serde_json::json;

use crate::tools::Scratch;

/// Variable with the folder of the programs that write and read all formats.
const TOOLS: &str = "ORLOP_DUMP_TOOLS";
/// It also shows what the clients may do with their privileges and their declared extension.
const SOURCE: &str = r"
    create extension vector; comment on extension vector is 'ours'; alter extension vector update;
    create extension citext;
    create table boats (id serial primary key, name citext, place vector(2), photo oid);
    insert into boats (name, place, photo) values (e'GRANT ALL;\n\\. Möwe', '[1,2]', lo_from_bytea(0, 'sail'));
    create function fleet() returns bigint begin atomic select count(*) from boats; end;
    grant select on boats to reporter; grant create on schema public to keeper;
    alter table boats owner to keeper;";

#[tokio::test]
async fn a_dump_with_an_extension_and_other_owners_is_imported_whole_or_not_at_all() -> Result<()> {
    in_namespace("dumps", async |namespace| {
        let database = postgres(namespace).await?;
        let mut login = database.access("uri").await?;
        let reporter = connect(
            login
                .dbname("harbour")
                .user("reporter")
                .password("only-reads"),
        )
        .await?;
        ensure!(reporter.query("select from boats", &[]).await?.len() == 1);
        ensure!(reporter.execute("delete from boats", &[]).await.is_err());
        let script = r#"
            $KUBECTL exec -n "$NAMESPACE" database-0 -- pg_dump -U postgres --clean --create harbour > dump
            orlop db import -f dump
            refuses --replace -f dump
            sed '/^COPY/,$d' dump > cut; refuses 'cut off' --replace -f cut
            sed 's/^1\t/x\t/' dump > wrong; refuses unchanged --replace -f wrong"#;
        shell(namespace, script).await?;
        has_the_boat(&database).await
    })
    .await
}

#[tokio::test]
#[ignore = "needs the tools of PostgreSQL 17: cargo xtask soak dumps"]
async fn each_format_of_postgres_replaces_the_data() -> Result<()> {
    in_namespace("dump-formats", async |namespace| {
        let database = postgres(namespace).await?;
        for dump in [
            "pg_dump -Fc -f dump harbour",
            "pg_dump -Fd -f dump harbour",
            "pg_dump -Ft harbour | gzip > dump",
            "pg_dump --inserts --quote-all-identifiers --create --encoding LATIN1 harbour | zstd > dump",
            "pg_dump --create --use-set-session-authorization harbour | sed 's/$/\\r/' > dump",
            "pg_dumpall --clean --no-role-passwords > dump",
        ] {
            shell(
                namespace,
                &format!(
                    "orlop db connect -- {dump}; orlop db import --replace --source harbour -f dump"
                ),
            )
            .await?;
            has_the_boat(&database).await?;
        }
        // Only the checksum at the end of this file shows the damage.
        let script = r"
            orlop db connect -- pg_dump -Ft harbour > whole
            { sed 's/GRANT ALL;/GRANT ANY;/' whole | gzip | head -c -8; gzip < whole | tail -c 8; } > damaged
            refuses 'gzip has failed' --replace -f damaged";
        shell(namespace, script).await
    })
    .await
}

#[tokio::test]
#[ignore = "needs the tools of MongoDB: cargo xtask soak dumps"]
async fn each_format_of_mongodb_replaces_the_data_unless_it_is_cut_off() -> Result<()> {
    in_namespace("dump-documents", async |namespace| {
        let mut manifest = fixture("database")?;
        manifest["spec"] = json!({"mongodb": {"members": 1}});
        namespace.start(&manifest).await?;
        let script = r#"
            tool() { orlop db connect -- bash -c '"$0" --quiet --uri "${MONGODB_URI/\/app\?//?}" "$@"' "$@"; }
            has() { test "$(tool mongoexport -d app -c boats | wc -l)" = "$1"; }
            seq -f '{"n": %g}' 500 | tool mongoimport -d harbour -c boats
            tool mongodump -d harbour --archive=archive; tool mongodump -d harbour --gzip --archive=packed
            tool mongodump -d harbour -o folder; tool mongodump -d harbour --gzip -o small
            for dump in archive packed folder small/harbour; do
                orlop db import --replace -f $dump; has 500
                echo '{"n": 0}' | tool mongoimport -d app -c boats
            done
            refuses --replace -f archive
            refuses harbour --replace --source other -f archive
            refuses 'one database' --replace --source other -f small/harbour
            head -c 9000 archive > cut; refuses unchanged --replace -f cut
            mv folder/harbour/{boats,other}.bson; refuses boats.bson --replace -f folder
            has 501"#;
        shell(namespace, script).await
    })
    .await
}

/// Starts a PostgreSQL whose clients create a second database, `harbour`.
async fn postgres(namespace: &TestNamespace) -> Result<Database> {
    let mut manifest = fixture("database")?;
    manifest["metadata"]["name"] = json!("database");
    manifest["spec"]["postgres"]["extensions"] = json!(["vector"]);
    manifest["spec"]["postgres"]["privileges"] = json!(["CreateDatabases", "CreateRoles"]);
    namespace.start(&manifest).await?;
    let database = Database::of(namespace, "database");
    let client = database.connect("uri").await?;
    client.batch_execute("create database harbour").await?;
    client.batch_execute("create role keeper; grant keeper to app; create role reporter login password 'only-reads'").await?;
    connect(database.access("uri").await?.dbname("harbour"))
        .await?
        .batch_execute(SOURCE)
        .await?;
    Ok(database)
}

/// Also uses the sequence, so that only another import can make this true again.
async fn has_the_boat(database: &Database) -> Result<()> {
    let query = "select concat_ws('|', name, place, encode(lo_get(photo), 'escape'), fleet(), nextval('boats_id_seq'),
        (select tableowner from pg_tables where tablename = 'boats'), pg_create_restore_point('p') is not null) from boats";
    let found: String = database
        .connect("uri")
        .await?
        .query_one(query, &[])
        .await?
        .try_get(0)?;
    ensure!(
        found == "GRANT ALL;\n\\. Möwe|[1,2]|sail|1|2|app|t",
        "{found}"
    );
    Ok(())
}

/// Runs commands in an empty folder. `refuses TEXT OPTIONS` expects an import to fail with this text.
async fn shell(namespace: &TestNamespace, script: &str) -> Result<()> {
    let script = format!(
        r#"PATH=${{TOOLS:+$TOOLS:}}$PATH
        refuses() {{ if orlop db import "${{@:2}}" 2> error; then false; fi; cat error >&2; grep -e "$1" error; }}
        set -x
        {script}"#
    );
    let folder = Scratch::new(namespace.name())?;
    let mut bash = folder.shell(namespace, &script)?;
    bash.envs(env::var_os(TOOLS).map(|tools| ("TOOLS", tools)));
    namespace
        .cluster
        .run(bash, "the script", WAIT_MAX)
        .await
        .map(drop)
}
