# shellcheck shell=bash
# Every service of the archive through an upgrade, on the hosts of drain-unit.sh.

SERVICES=(glbpd glbpd-{forward,handover,notify} glbpd-apply@route)

# Prints the process of each service of bff-1. Fails unless all run.
service_pids() {
    local service
    for service in "${SERVICES[@]}"; do
        on 1 systemctl show -P MainPID "$service" | grep -vx 0 || { echo "$service does not run" >&2; return 1; }
    done
}

# all_restarted PIDS: none of these processes is left.
all_restarted() {
    local now
    now=$(service_pids) && ! grep -Fx "$1" <<<"$now"
}

# The hook runs on the leader, which can be any host.
start_hooks() {
    local host
    for host in 1 2 3; do
        on $host install -m 755 /dev/stdin /etc/glbpd/notify <<<$'#!/bin/sh\nlogger -t hook "$*"' || return 1
    done
    on_all systemctl restart glbpd-notify
}
hook_has_run() {
    local host
    for host in 1 2 3; do
        on $host journalctl -q -t hook -o cat
    done | grep -x "$1"
}
# A hook that has not connected yet misses the event, so the drain is repeated.
hook_reports_drain() {
    on 2 glbpctl drain pages && until_true 2 hook_has_run 'out pages bff-2'
    local status=$?
    on 2 glbpctl undrain pages --wait && return $status
}

runner_is_right() {
    on 1 glbpctl status | grep 'Entry route is right'
}

fault_upgrade_without_drain() {
    local before
    write_runner && on 1 systemctl start glbpd-apply@route && start_hooks && until_true 30 runner_is_right &&
        before=$(service_pids) && never_drains on 1 /srv/archive/install && until_true 30 all_restarted "$before" &&
        until_true 30 runner_is_right && until_true 30 hook_reports_drain
    local status=$?
    on 1 systemctl stop glbpd-apply@route && on_all systemctl stop glbpd-notify && on_all rm /etc/glbpd/notify && return $status
}
