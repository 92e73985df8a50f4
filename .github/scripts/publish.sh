#!/usr/bin/env bash
# Pushes the images that collect.sh has written, and a chart that names them by their digests.
#
#   publish.sh FOLDER REGISTRY TAG     TAG is `v` and the version of the chart
#
# It needs skopeo, buildah, helm and jq. The output `subjects` lists everything that was pushed.
set -euo pipefail
shopt -s inherit_errexit

readonly ARCHITECTURES=(amd64 arm64)
readonly USAGE='usage: publish.sh FOLDER REGISTRY TAG'

root=$(cd "$(dirname "$0")/../.." && pwd)
folder=${1:?$USAGE}
registry=${2:?$USAGE}
tag=${3:?$USAGE}
# Names on GitHub may have capital letters, and names of images must not.
registry=${registry,,}
version=${tag#v}
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# A registry on this machine may use plain HTTP, as with `cargo xtask up --push`.
case ${registry%%[:/]*} in
    localhost | 127.0.0.1) verify=false plain=true ;;
    *) verify=true plain=false ;;
esac

main() {
    local names name architecture
    cp --recursive "$root/charts/orlop" "$scratch/chart"
    grep --quiet --line-regexp --fixed-strings "version: $version" "$scratch/chart/Chart.yaml" ||
        fail "the tag $tag is not the version in charts/orlop/Chart.yaml"
    names=$(sed -n 's|^ *[A-Za-z]*: orlop\.dev/\(orlop-[a-z-]*\):.*|\1|p' "$scratch/chart/values.yaml")
    # Nothing is pushed unless everything is there.
    for name in $names; do
        for architecture in "${ARCHITECTURES[@]}"; do
            [ -f "$folder/$name-$architecture.tar" ] || fail "$folder/$name-$architecture.tar is missing"
        done
    done
    for name in $names; do
        push_image "$name"
    done
    push_chart
    echo "subjects=$(jq --compact-output --slurp . "$scratch/subjects")" >> "${GITHUB_OUTPUT:-/dev/stdout}"
}

fail() {
    echo "error: $1" >&2
    exit 1
}

# Pushes an image for each architecture and an index of them, and writes the index into the chart.
push_image() {
    local name=$1 repository=$registry/$1 architecture
    manifest create "$name"
    for architecture in "${ARCHITECTURES[@]}"; do
        skopeo copy --quiet --retry-times 3 --format oci --dest-tls-verify="$verify" \
            --digestfile "$scratch/digest" \
            "docker-archive:$folder/$name-$architecture.tar" "docker://$repository:$version-$architecture"
        manifest add --tls-verify="$verify" "$name" "docker://$repository@$(cat "$scratch/digest")"
        subject "$repository" "$(cat "$scratch/digest")" "$name-$architecture.cdx.json"
    done
    manifest push --quiet --all --tls-verify="$verify" --digestfile "$scratch/digest" \
        "$name" "docker://$repository:$version"
    subject "$repository" "$(cat "$scratch/digest")" ''
    sed -i "s|orlop\.dev/$name:.*|$repository:$version@$(cat "$scratch/digest")|" "$scratch/chart/values.yaml"
}

manifest() {
    buildah --root "$scratch/storage" --runroot "$scratch/run" --storage-driver vfs manifest "$@" > /dev/null
}

push_chart() {
    local digest
    helm package "$scratch/chart" --destination "$folder"
    helm push --plain-http="$plain" "$folder/orlop-$version.tgz" "oci://$registry/charts"
    digest=$(skopeo inspect --raw --tls-verify="$verify" "docker://$registry/charts/orlop:$version" | sha256sum)
    subject "$registry/charts/orlop" "sha256:${digest%% *}" ''
}

subject() {
    jq --null-input --arg name "$1" --arg digest "$2" --arg sbom "$3" '{$name, $digest, $sbom}' \
        >> "$scratch/subjects"
}

main
