#!/bin/sh
# Replaces itself with RabbitMQ, which gets the given arguments. A node with an empty volume first
# asks its peers to remove it from their metadata store.
#
# The reason: a node that has lost its volume is still a member of that store. RabbitMQ starts an
# empty store of its own, and resets it only some seconds later to join the cluster. If the leader
# writes to it in between, the two Raft logs are mixed, and the node may never finish its start.
# The queues keep their members, and copy their messages to the node after it has joined.
#
# RABBITMQ_NODENAME     name of this node
# RABBITMQ_MNESIA_BASE  directory that contains the data of a node under its name
# RABBITMQ_CONFIG_FILE  names the peers as `cluster_formation.classic_config.nodes.N = NAME`
#
# Without one of these variables, the script only starts RabbitMQ.
set -eu

# A lost peer answers nothing. The startup probe leaves time to ask all four others in vain.
readonly ANSWER_SECS=30
# Runs on a peer, with the name of this node as `_1`. It fails unless the node is no member afterwards.
readonly REMOVE='true = rabbit:is_running(),
Store = rabbit_khepri:get_store_id(),
case ra:remove_member({Store, node()}, {Store, binary_to_atom(_1)}, 10000) of
    {ok, _, _} -> removed_from_the_metadata_store;
    {error, not_member} -> not_in_the_metadata_store
end.'

has_empty_volume() {
    [ -n "${RABBITMQ_NODENAME:-}" ] && [ -n "${RABBITMQ_MNESIA_BASE:-}" ] &&
        [ ! -d "$RABBITMQ_MNESIA_BASE/$RABBITMQ_NODENAME" ]
}

# The first peer that succeeds is enough. If none does, the node still starts, and usually joins.
leave_metadata_store() {
    while read -r key _ peer; do
        case $key in cluster_formation.classic_config.nodes.*) ;; *) continue ;; esac
        [ "$peer" != "$RABBITMQ_NODENAME" ] || continue
        if timeout "$ANSWER_SECS" rabbitmqctl --node "$peer" eval "$REMOVE" "$RABBITMQ_NODENAME" < /dev/null; then
            return
        fi
        echo "failed to leave the metadata store through $peer" >&2
    done < "$RABBITMQ_CONFIG_FILE"
}

if has_empty_volume && [ -f "${RABBITMQ_CONFIG_FILE:-}" ]; then
    leave_metadata_store
fi
# containerd 2 allows 1,024 open files, and each connection needs one. Debian's shell has these options.
# shellcheck disable=SC3045
[ "$(ulimit -Sn)" -ge 65536 ] || ulimit -Sn 65536 2> /dev/null || ulimit -Sn "$(ulimit -Hn)"
exec /usr/lib/rabbitmq/bin/rabbitmq-server "$@"
