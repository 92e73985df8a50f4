#!/bin/sh
# Waits until an application is ready with its present spec. Otherwise prints the root cause and fails.
set -eu

on_application() {
    # KUBECTL is a command line, so it is split into words.
    # shellcheck disable=SC2086
    ${KUBECTL:-kubectl} "$@" --context="$CONTEXT" --namespace="$NAMESPACE" "appplatforms.orlop.dev/$NAME"
}

# kubectl ignores a condition that belongs to an earlier generation.
on_application wait --for=condition=Ready --timeout="$TIMEOUT" && exit
on_application get --request-timeout=30s \
    --output='jsonpath={.status.conditions[?(@.type=="Ready")].message}{"\n"}'
exit 1
