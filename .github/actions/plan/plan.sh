#!/usr/bin/env bash
# Runs `orlop plan` and publishes the result. action.yml describes the variables.
set -euo pipefail
shopt -s inherit_errexit

readonly UNDECLARED='The manifests omit a component with volumes that another tool has applied. That tool may destroy them'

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
    local destroys undeclared
    destroys=$(jq .destroysData "$scratch/json")
    undeclared=$(keeps_undeclared_data) || { show "$scratch/errors"; fail 'failed to render the manifests'; }
    [ "$undeclared" = false ] || sed -i "1a\\\\n**$UNDECLARED.**" "$scratch/markdown"
    publish
    [ "$ALLOW_DATA_LOSS" = false ] || return 0
    [ "$destroys" = false ] || fail 'the plan destroys data; set allow-data-loss if that is intended'
    [ "$undeclared" = false ] || fail "$UNDECLARED; set allow-data-loss if that is intended"
}

# Prints whether a component with volumes stays although the manifests do not have it. `orlop` keeps the
# fields of a tool that uses server-side apply, but that tool itself removes them.
keeps_undeclared_data() {
    "$ORLOP" render "${manifests[@]}" -o json 2> "$scratch/errors" | jq --slurpfile plan "$scratch/json" '
        [.items[] | {kind, name: .metadata.name}, (.metadata.ownerReferences[]? | {kind, name})] as $declared |
        $plan[0].components | any(
            .change != "deleted" and .data.kept != [] and ({kind, name} | IN($declared[]) | not))'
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
