# shellcheck shell=bash
# shellcheck disable=SC2016  # what stands in single quotes is for the shell of a host
# glbpd-forward.service on hosts 2 and 3, with host 1 as the client.

forwarder_is_off() {
    ! on 2 systemctl is-enabled glbpd-forward && ! on 2 systemctl is-active glbpd-forward &&
        on 2 test ! -e /run/glbpd-forward
}
address_leads_to() {
    on 1 curl -s -m 1 http://10.77.0.101:3000/api/whoami | grep -q "bff-$1"
}
start_forwarder() {
    on "$1" tee /etc/glbpd/gateway.json <<<"{ $AUTH, "'"groups": [ { "addresses": [ "10.77.0.101" ], "ports": [ 3000 ] } ] }' &&
        on "$1" systemctl restart glbpd && on "$1" systemctl enable --now glbpd-forward && return
    on "$1" journalctl --no-pager -u glbpd-forward
    return 1
}
forwarder_moves_the_address() {
    local host
    start_forwarder 2 && start_forwarder 3 && until_true 20 all_in_pool 1 2 3 || return 1
    for host in 2 3; do
        on $host glbpctl drain all && until_true 20 address_leads_to $((5 - host)) &&
            on $host glbpctl undrain all && on $host nft list table ip glbpd | grep 'dup to' || return 1
    done
    on 2 systemctl stop glbpd && on 2 systemctl is-active glbpd-forward && on 2 systemctl start glbpd &&
        on 2 systemctl restart glbpd-forward && until_true 20 all_in_pool 1 2 3
}
# Bits 12 and 13 are CAP_NET_ADMIN and CAP_NET_RAW.
forwarder_is_confined() {
    on 2 bash -c 'cd "/proc/$(systemctl show -P MainPID glbpd-forward)" &&
        [ "$(grep -cE "^Cap(Eff|Bnd):.0+3000$" status)" = 2 ] && [ "$(stat -c %U .)" = glbpd ]' &&
        on 2 systemd-analyze verify glbpd-forward.service &&
        on 2 systemd-analyze security --offline=true --threshold=25 glbpd-forward.service
}
forwarder_pid() {
    on 2 systemctl show -P MainPID glbpd-forward
}
has_replaced_forwarder() {
    [ "$(forwarder_pid)" != "$1" ] && on 2 systemctl is-active -q glbpd-forward
}
forwarder_outlives_sighup() {
    local before
    before=$(forwarder_pid)
    on 2 systemctl kill --kill-who=main -s HUP glbpd-forward && until_true 20 has_replaced_forwarder "$before"
}
forwarder_feeds_short_watchdog() {
    on 2 bash -c 'drop_in=/run/systemd/system/glbpd-forward.service.d; mkdir -p $drop_in
        printf "[Service]\nWatchdogSec=3" >$drop_in/test.conf
        systemctl daemon-reload && systemctl restart glbpd-forward && pid=$(systemctl show -P MainPID glbpd-forward) &&
            sleep 6 && kill -0 "$pid"
        status=$?; rm -r $drop_in; systemctl daemon-reload; systemctl restart glbpd-forward; exit $status'
}
forwarder_dumps_no_memory() {
    on 2 grep -x 00000000 "/proc/$(forwarder_pid)/coredump_filter"
}
# ring_is NODE…: as host 3 sees it.
ring_is() {
    local ring
    ring=$(on 3 glbpctl status --json | jq -r '.groups[0].forwarding_hosts[] | select(.in_ring) | .node' | sort | xargs)
    [ "$ring" = "$*" ]
}
# leaves_ring COMMAND…: the command removes glbpd from host 2, whose forwarder runs.
leaves_ring() {
    until_true 20 ring_is bff-2 bff-3 && "$@" && until_true 10 ring_is bff-3
}
# After the package was removed from host 2. Host 1 never ran a forwarder.
forwarder_left_nothing() {
    local show='ip route show table local protocol 222; nft list tables; cat /proc/sys/net/ipv4/conf/host0/arp_*'
    diff <(on 1 sh -c "$show") <(on 2 sh -c "$show") && until_true 20 address_leads_to 3
}
