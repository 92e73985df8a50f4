#!/usr/bin/env bash
# Runs `orlop plan` and publishes the result. action.yml describes the variables.
set -euo pipefail
shopt -s inherit_errexit

here=$(cd "$(dirname "$0")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
manifests=()
arguments=()

main() {
    read_inputs
    if ! { plan json && plan markdown; }; then
        # The plan of an earlier commit must not stay.
        printf '### Orlop plan\n\n**The plan has failed.** The log of the job names the cause.\n' \
            > "$scratch/markdown"
        publish
        fail 'failed to make the plan'
    fi
    jq --raw-output '"has-changes=\(.hasChanges)\ndestroys-data=\(.destroysData)"' "$scratch/json" \
        >> "$GITHUB_OUTPUT"
    local destroys keeps
    destroys=$(jq .destroysData "$scratch/json")
    keeps=$(jq .keepsForeignFields "$scratch/json")
    publish
    [ "$ALLOW_DATA_LOSS" = false ] || return 0
    [ "$destroys" = false ] || fail 'the plan destroys data; set allow-data-loss if that is intended'
    [ "$keeps" = false ] ||
        fail 'the manifests omit fields that another tool has applied; set field-manager to plan their removal'
}

fail() {
    echo "::error::$1"
    exit 1
}

read_inputs() {
    local file
    [[ $FORCE_CONFLICTS =~ ^(true|false)$ ]] || fail 'force-conflicts must be true or false'
    [[ $ALLOW_DATA_LOSS =~ ^(true|false)$ ]] || fail 'allow-data-loss must be true or false'
    while read -r file; do
        [ -z "$file" ] || manifests+=(-f "$file")
    done <<< "$FILES"
    [ "${#manifests[@]}" -gt 0 ] || fail 'files must name a manifest'
    [ -z "$NAMESPACE" ] || arguments+=("--namespace=$NAMESPACE")
    [ -z "$CONTEXT" ] || arguments+=("--context=$CONTEXT")
    [ -z "$FIELD_MANAGER" ] || arguments+=("--field-manager=$FIELD_MANAGER")
    [ "$FORCE_CONFLICTS" = false ] || arguments+=(--force-conflicts)
}

# Writes the plan into the file with the name of its format. The exit code 2 means that it has changes.
plan() {
    local status=0
    "$ORLOP" plan "${manifests[@]}" "${arguments[@]}" -o "$1" > "$scratch/$1" 2> "$scratch/errors" || status=$?
    show "$scratch/errors"
    [ "$status" -eq 0 ] || [ "$status" -eq 2 ]
}

# Prints a file that quotes manifests. The runner must not read its text as commands.
show() {
    [ -s "$1" ] || return 0
    local token=$SRANDOM$SRANDOM$SRANDOM$SRANDOM
    echo "::stop-commands::$token"
    cat "$1"
    printf '\n::%s::\n' "$token"
}

publish() {
    show "$scratch/markdown"
    cat "$scratch/markdown" >> "$GITHUB_STEP_SUMMARY"
    [ -n "$TOKEN" ] && [ -n "$PULL_REQUEST" ] || return 0
    # Each job, cluster, namespace and list of files has its own comment.
    local key
    key=$(printf '%s\n' "$GITHUB_WORKFLOW" "$GITHUB_JOB" "$CONTEXT" "$NAMESPACE" "$FILES" | sha256sum)
    "$here/comment.sh" "${key:0:16}" "$scratch/markdown" ||
        fail 'failed to write the comment; the job needs the permission pull-requests: write'
}

main
