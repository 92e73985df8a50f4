#!/bin/sh
# Starts nginx with the pod's nameservers, because nginx does not read /etc/resolv.conf, and the
# program that counts its errors.
#
# ORLOP_EDGE_CONFIG         nginx's configuration; it includes /tmp/resolver.conf
# ORLOP_EDGE_RESOLVE_EVERY  how long an address is believed, as nginx writes times
set -eu

servers=
while read -r keyword address _; do
    [ "$keyword" = nameserver ] || continue
    case $address in
        *:*) servers="$servers [$address]" ;;
        *) servers="$servers $address" ;;
    esac
done < /etc/resolv.conf

if [ -z "$servers" ]; then
    echo 'failed to find a nameserver in /etc/resolv.conf; give the pod a dnsPolicy that sets one' >&2
    exit 1
fi

printf 'resolver%s valid=%s;\nresolver_timeout 2s;\n' \
    "$servers" "${ORLOP_EDGE_RESOLVE_EVERY:-1s}" > /tmp/resolver.conf
# It ends together with nginx, the first process of the container.
/usr/local/bin/orlop-edge-metrics &
# Each request allocates a buffer of 40 KiB. By default, malloc returns freed memory to the kernel
# above 128 KiB, and requests it again for the next requests.
export MALLOC_TRIM_THRESHOLD_=8388608
# containerd 2 allows 1,024 open files, and each connection needs one. Debian's shell has these options.
# shellcheck disable=SC3045
[ "$(ulimit -Sn)" -ge 65536 ] || ulimit -Sn 65536 2> /dev/null || ulimit -Sn "$(ulimit -Hn)"
exec /usr/sbin/nginx -e stderr -c "${ORLOP_EDGE_CONFIG:-/etc/orlop/edge/nginx.conf}"
