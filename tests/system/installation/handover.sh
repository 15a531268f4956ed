# shellcheck shell=bash
# glbpd-handover.service on the hosts of docs/modes/setup.md alone. Each function fails unless nginx was reloaded exactly where it should be.
: "${dir:?}"

# Prints how often each host's nginx has got SIGHUP since it booted.
count_reloads() {
    local host
    for host in 1 2 3; do
        on $host grep -c 'SIGHUP) received' /run/nginx-notices.log
    done | xargs
}

# reloads 'N1 N2 N3' COMMAND…: the command causes so many reloads on the three hosts.
reloads() {
    local before after
    read -ra before < <(count_reloads)
    "${@:2}" && await 60 is_whole && read -ra after < <(count_reloads) || return 1
    local seen="$((after[0] - before[0])) $((after[1] - before[1])) $((after[2] - before[2]))"
    echo "reloads by ${*:2}: $seen; expected: $1"
    # shellcheck disable=SC2053  # a pattern
    [[ $seen == $1 ]]
}

# page_is 'at home'|away: the page that belongs on bff-1.
page_is() {
    [ "$(grep '^the page of bff-1 ' "${log:?}" | tail -n 1)" = "the page of bff-1 is $1" ]
}

restart_bff() {
    until_true 30 page_is 'at home' && on 1 systemctl restart bff
}

# /health says 503 until the page has left.
fail_bff() {
    until_true 30 page_is 'at home' && on 1 curl -sSf -d '{"status":503}' http://127.0.0.1:3000/fault &&
        until_true 30 page_is away
    local status=$?
    on 1 curl -sSf -d '{"status":0}' http://127.0.0.1:3000/fault && return $status
}

fault_bff_restart() {
    reloads '1 0 0' restart_bff
}

# The control: the page stays on the drained host.
fault_bff_restart_without_handover() {
    on 1 systemctl disable --now glbpd-handover && reloads '0 0 0' restart_bff
    local status=$?
    on 1 systemctl enable --now glbpd-handover && return $status
}

fault_failing_bff() {
    reloads '1 0 0' fail_bff
}

# The pause gives a wrong reload time to happen.
settle() {
    await 60 is_whole && sleep 2
}
restart_services() {
    on 1 systemctl restart glbpd && settle && on_all systemctl restart glbpd && settle &&
        on_all systemctl restart glbpd-handover && settle && on_all systemctl kill -s KILL glbpd-handover && settle
}
fault_service_restarts() {
    reloads '0 0 0' restart_services
}

upgrade_handover() {
    local before
    before=$(on 3 systemctl show -P MainPID glbpd-handover)
    fault_upgrade && [ "$(on 3 systemctl show -P MainPID glbpd-handover)" != "$before" ]
}
fault_handover_upgrade() {
    reloads '0 0 0' upgrade_handover
}

# boots_quietly COMMAND…: it reboots bff-1, whose BFF starts 3 s after nginx. No host reloads from then on.
boots_quietly() {
    until_true 30 page_is 'at home' && reloads '* 0 0' "$@" && settle && [[ $(count_reloads) == '0 '* ]]
}

fault_planned_reboot() {
    boots_quietly reboot_and_undrain
}

# The gateway is not drained when the host returns.
fault_undrained_reboot() {
    boots_quietly fault_reboot
}
