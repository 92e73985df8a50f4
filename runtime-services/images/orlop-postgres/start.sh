#!/bin/sh
# Replaces itself with PostgreSQL, which gets the given arguments. On an empty volume the script
# first creates a database in a temporary directory and renames it when it is complete, so that an
# interrupted start leaves no partial database.
# Variables and paths are those of the official image.
#
# PGDATA                  directory of the database, below the volume
# POSTGRES_USER           superuser
# POSTGRES_PASSWORD_FILE  file with the superuser's password
# POSTGRES_INITDB_ARGS    further arguments of initdb
# /docker-entrypoint-initdb.d/*.sql
#                         statements for a new database, one a line
#
# Beyond the official image:
#
# ORLOP_POSTGRES_STATEMENTS  file with statements for every start, one a line
set -eu
umask 077

export PGDATA="${PGDATA:-/var/lib/postgresql/data/pgdata}"
new=$PGDATA.new
# Not on the volume, so that no backup contains the private key.
tls=/tmp/postgres-tls

# PostgreSQL refuses a user without a name, such as one that the cluster has assigned.
if ! id -un > /dev/null 2>&1; then
    echo "assigned:x:$(id -u):$(id -g)::/tmp:/usr/sbin/nologin" > /tmp/passwd
    export LD_PRELOAD=libnss_wrapper.so NSS_WRAPPER_PASSWD=/tmp/passwd NSS_WRAPPER_GROUP=/etc/group
fi

# Runs the statements of a file in single-user mode, which opens no port.
run() {
    postgres --single -D "$1" -c exit_on_error=on postgres < "$2" > /dev/null
}

create_database() {
    rm -rf "$new"
    # The arguments are split into words on purpose.
    # shellcheck disable=SC2086
    initdb --pgdata="$new" --username="${POSTGRES_USER:-postgres}" \
        --pwfile="$POSTGRES_PASSWORD_FILE" --auth=scram-sha-256 ${POSTGRES_INITDB_ARGS:-}
    for statements in /docker-entrypoint-initdb.d/*.sql; do
        [ -e "$statements" ] || continue
        run "$new" "$statements"
    done
    # rmdir removes only an empty directory, so existing files are never deleted.
    [ ! -d "$PGDATA" ] || rmdir "$PGDATA"
    mv "$new" "$PGDATA"
}

# A self-signed certificate encrypts connections and proves no identity, so each pod makes its own.
# The umask gives the key mode 0600, which PostgreSQL requires.
create_certificate() {
    rm -rf "$tls.new"
    mkdir "$tls.new" &&
        openssl req -x509 -config /dev/null -subj /CN=postgres -days 36500 \
            -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -noenc \
            -keyout "$tls.new/server.key" -out "$tls.new/server.crt" 2> "$tls.new/log" &&
        mv "$tls.new" "$tls"
}

[ "${1:-}" != postgres ] || shift
# The processes of a pod that was deleted by force may still write to the volume. They hold this lock
# until the last of them has ended. PostgreSQL inherits the lock from this script.
exec 9> "$PGDATA.lock"
flock --wait 60 9 || { echo "failed to lock $PGDATA: another server uses it" >&2; exit 1; }
[ -s "$PGDATA/PG_VERSION" ] || create_database
# Kubernetes gives the volume's group access to the directory. PostgreSQL refuses to start then.
chmod 0700 "$PGDATA"
[ -z "${ORLOP_POSTGRES_STATEMENTS:-}" ] || run "$PGDATA" "$ORLOP_POSTGRES_STATEMENTS"
# Connections without TLS stay possible, so a failure must not stop the database.
if [ -d "$tls" ] || create_certificate; then
    set -- "$@" -c ssl=on -c "ssl_cert_file=$tls/server.crt" -c "ssl_key_file=$tls/server.key"
else
    echo "failed to create a certificate: TLS is not available" >&2
fi
exec postgres "$@"
