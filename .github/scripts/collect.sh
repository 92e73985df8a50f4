#!/usr/bin/env bash
# Copies the images of the chart into a folder, each with a bill of materials in the CycloneDX format.
#
#   collect.sh LIST FOLDER     LIST is the images.json that `cargo xtask images` has written
#
# The files are NAME-ARCHITECTURE.tar and NAME-ARCHITECTURE.cdx.json.
set -euo pipefail
shopt -s inherit_errexit

root=$(cd "$(dirname "$0")/../.." && pwd)
list=${1:?usage: collect.sh LIST FOLDER}
folder=${2:?usage: collect.sh LIST FOLDER}

main() {
    local names name image archive architecture crates
    names=$(sed -n 's|^ *[A-Za-z]*: orlop\.dev/\(orlop-[a-z-]*\):.*|\1|p' "$root/charts/orlop/values.yaml")
    mkdir -p "$folder"
    for name in $names; do
        if ! image=$(jq --exit-status --arg name "$name" '.[] | select(.name == $name)' "$list"); then
            echo "error: $name is not in $list; run 'cargo xtask images'" >&2
            exit 1
        fi
        archive=$(jq --raw-output .archive <<< "$image")
        architecture=$(tar --extract --to-stdout --file "$archive" config.json | jq --raw-output .architecture)
        crates=$(crates_of "$name")
        cp "$archive" "$folder/$name-$architecture.tar"
        bill_of_materials "$crates" <<< "$image" > "$folder/$name-$architecture.cdx.json"
    done
}

# Prints NAME=VERSION of each crate in the programs of an image.
crates_of() {
    local packages package
    packages=$(sed -n 's/^package = "\(.*\)"$/\1/p' "$root/runtime-services/images/$1/image.toml")
    for package in $packages; do
        cargo tree --locked --manifest-path "$root/Cargo.toml" --package "$package" \
            --edges normal,no-proc-macro --prefix none
    done | sed 's/^\([^ ]*\) v\([^ ]*\).*/\1=\2/' | sort --unique
}

# Reads the entry of an image in the list.
bill_of_materials() {
    jq --arg crates "$1" --arg serial "$(cat /proc/sys/kernel/random/uuid)" '
        def component($prefix): split("=") as [$name, $version] |
            {type: "library", $name, $version, purl: "\($prefix)/\($name | @uri)@\($version | @uri)"};
        {
            bomFormat: "CycloneDX",
            specVersion: "1.5",
            serialNumber: "urn:uuid:\($serial)",
            version: 1,
            metadata: {component: {type: "container", name, version: .tag}},
            components: [
                (.packages[] | component("pkg:deb/debian")),
                ($crates | split("\n")[] | component("pkg:cargo"))
            ]
        }'
}

main
