#!/bin/sh
# Stands in for the program with whose name it is called, and appends its arguments and input to $CALLS.
# A call that contains $FAILING fails. $INSTALLED has the values of the Helm release.
set -eu
PATH=/usr/bin:/bin
call="${0##*/} $*"
echo "$call" >> "$CALLS"

# Writes what the Dockerfile exports.
build() {
    for word; do
        case $word in
            IMAGES=*) names=${word#*=} ;;
            type=local,dest=*) folder=${word#*dest=} ;;
        esac
    done
    mkdir -p "$folder"
    list=
    for name in $names; do
        touch "$folder/$name-1a.tar"
        aliases=
        [ "$name" != orlop-fixture-page ] || aliases='"fixture-page:1"'
        list="$list,{\"name\": \"$name\", \"tag\": \"1a\", \"aliases\": [$aliases], \"packages\": [],
            \"archive\": \"/container/$name-1a.tar\"}"
    done
    echo "[${list#,}]" > "$folder/images.json"
}

case $call in
    *"${FAILING:-no failure}"*) exit 1 ;;
    'docker build '* | 'podman build '*) build "$@" ;;
    'docker load '* | 'podman load '*) test -f "$3" ;;
    'kind load '*) test -f "$5" ;;
    *--dry-run*) echo "{\"config\": ${INSTALLED:-null}}" ;;
    *'get nodes'*) printf 'arm64 arm64' ;;
    *'get service/'*) printf 'fd00::1 80' ;;
    *'--values -'* | *--filename=-) cat >> "$CALLS" ;;
esac
