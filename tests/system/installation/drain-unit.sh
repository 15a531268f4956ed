# shellcheck shell=bash
# shellcheck disable=SC2016  # single quotes hold text for a host's shell
# glbpd-drain@bff must lose no request in a planned restart, never prolong an outage, and never leave a host drained.
: "${dir:?}"
# Targets for the time that the unit adds; the limit is three times the target. Where the unit has nothing to wait for, two
# runs still differ by up to a second. In an outage, it waits for the drain of the second group, which is healthy.
NO_WAIT_MS=1000
ONE_DRAIN_MS=4000
elapsed_ms=0 delay_ms=0

# The BFF fails its next start if /srv/fails-once exists, and never becomes healthy if /srv/hangs does.
write_bff_unit() {
    on "$1" install -m 755 /dev/stdin /srv/start <<'END'
#!/bin/sh
[ ! -e /srv/fails-once ] || { rm /srv/fails-once; exit 1; }
[ ! -e /srv/hangs ] || exec sleep infinity
exec node /srv/bff.mjs
END
    on "$1" tee /etc/systemd/system/bff.service >/dev/null <<'END'
[Unit]
StartLimitIntervalSec=0
[Service]
ExecStart=/srv/start
Restart=always
RestartSec=1
END
}

# Like the setup's, but with a short refresh_ms, so that a drain takes 3 s, and with a second app: nginx's own pages.
# The address is a variable, which the units of the agent and of the forwarder must both load.
write_agent_config() {
    on "$1" tee /etc/default/glbpd >/dev/null <<<ADDRESS=10.0.0.101
    on "$1" tee /etc/glbpd/gateway.json >/dev/null <<END
{
  "auth": { "keys": [] },
  "transport": { "peers": [ "10.0.0.1", "10.0.0.2", "10.0.0.3" ] },
  "http": { "listen": "127.0.0.1:8080" },
  "groups": [
    { "name": "web", "id": 1, "refresh_ms": 1000, "addresses": [ "\${ADDRESS}" ], "ports": [ 443 ] },
    { "name": "pages", "id": 2, "refresh_ms": 1000, "url": "http://10.0.0.$1", "checks": [ "tcp://127.0.0.1:80" ] }
  ]
}
END
}

set_up_drain_hosts() {
    local host version
    version=$(sed -n 's/^project(glbpd VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
    for host in 1 2 3; do
        on $host mkdir /srv/archive &&
            on $host tar -xz -C /srv/archive --strip-components 1 <"build/package/glbpd-$version-linux-amd64.tar.gz" &&
            on $host /srv/archive/install && write_bff_unit $host && write_agent_config $host || return 1
    done
    on_all systemctl daemon-reload && on_all systemctl restart bff &&
        on_all systemctl -q enable --now glbpd glbpd-forward glbpd-handover glbpd-drain@bff
}

# groups_are FILTER [NAME…]: exactly these groups of bff-1 pass the jq filter.
groups_are() {
    local names
    names=$(on 1 glbpctl status --json | jq -r "[.groups[] | select($1) | .name] | join(\" \")") && [ "$names" = "${*:2}" ]
}
drained_are() {
    groups_are .commanded_drain "$@"
}

# How many drain commands the agent of bff-1 has received.
count_drains() {
    on 1 journalctl --sync && on 1 journalctl -q -u glbpd -o cat | grep -c 'command drain'
}

# never_drains COMMAND…
never_drains() {
    local before
    before=$(count_drains)
    "$@" && drained_are && [ "$(count_drains)" = "$before" ]
}

# The unit has run its start command to the end.
has_started() {
    [ "$(on 1 systemctl show -P SubState glbpd-drain@bff)" = exited ]
}

has_no_jobs() {
    [ -z "$(on 1 systemctl list-jobs --no-legend)" ]
}

# serves HOST…
serves() {
    local host
    for host; do
        on "$host" curl -sf -m 1 -o /dev/null http://127.0.0.1:3000/health || return 1
    done
}

# say_503 HOST…
say_503() {
    local host
    for host; do
        on "$host" curl -sSf -o /dev/null -d '{"status":503}' http://127.0.0.1:3000/fault || return 1
    done
}
recover_others() {
    local host
    for host in 2 3; do
        on $host curl -sSf -o /dev/null -d '{"status":0}' http://127.0.0.1:3000/fault || return 1
    done
}

# ---- It prolongs no outage ----

# timed COMMAND…: sets elapsed_ms.
timed() {
    local begun=${EPOCHREALTIME/./}
    "$@" && elapsed_ms=$(((${EPOCHREALTIME/./} - begun) / 1000))
}

# measure_delay FUNCTION: it sets elapsed_ms, on the same hosts without the unit and with it. Sets delay_ms to the difference.
measure_delay() {
    local without
    without_drain_unit "$1" && without=$elapsed_ms && await 60 is_whole && "$1" || return 1
    echo "took $elapsed_ms ms; without the unit: $without ms"
    delay_ms=$((elapsed_ms - without))
}

# is_not_delayed TARGET_MS FUNCTION: a missed limit is retried once, and no other failure is.
is_not_delayed() {
    local limit_ms=$((3 * $1))
    measure_delay "$2" || return 1
    [ $delay_ms -gt $limit_ms ] || return 0
    echo "retried: the unit added $delay_ms ms, over 3 x $1 ms"
    await 60 is_whole && measure_delay "$2" || return 1
    [ $delay_ms -le $limit_ms ] || { echo "the unit again added $delay_ms ms, over 3 x $1 ms"; return 1; }
}

runs_another_process() {
    [[ ! $(on "$1" systemctl show -P MainPID bff) =~ ^(0|$2)$ ]] && serves "$1"
}

# crash HOST…: returns when their BFFs are back.
crash() {
    local host pids=()
    for host; do
        pids[host]=$(on "$host" systemctl show -P MainPID bff) && on "$host" systemctl kill -s KILL bff || return 1
    done
    for host; do
        until_true 90 runs_another_process "$host" "${pids[host]}" || return 1
    done
}

crash_twice() {
    crash 1 2 3 && sleep 2 && timed crash 1 2 3
}
fault_two_crashes() {
    never_drains is_not_delayed $NO_WAIT_MS crash_twice
}

# bring_back start|restart
bring_back() {
    on 1 systemctl "$1" bff && until_true 90 serves 1
}
fail_one_start() {
    on 1 systemctl stop bff && on 1 touch /srv/fails-once && timed bring_back start && on 1 test ! -e /srv/fails-once
}
fault_failed_start() {
    is_not_delayed $NO_WAIT_MS fail_one_start
}

# bff-1 fails last, so it keeps the address, and a drain would never finish.
restart_during_outage() {
    say_503 2 3 && until_true 30 has_active 1 1 && until_true 30 groups_are '.addresses[0].local' web && say_503 1 &&
        until_true 30 groups_are .eligible pages && timed bring_back restart && recover_others
}
fault_restart_in_outage() {
    is_not_delayed $ONE_DRAIN_MS restart_during_outage
}

# With the unit, the restart waits for another gateway. Without it, it is over at once.
is_waiting_or_restarted() {
    drained_are web pages || { has_no_jobs && serves 1; }
}
crash_last_healthy() {
    say_503 2 3 && until_true 30 has_active 1 1 && on 1 systemctl restart --no-block bff &&
        until_true 30 is_waiting_or_restarted && timed crash 1 && recover_others
}
fault_last_healthy_crashes() {
    is_not_delayed $ONE_DRAIN_MS crash_last_healthy
}

# The BFF does not become healthy after the boot, so a unit that waited for it would hold the boot up.
boot_without_bff() {
    local times
    on 1 touch /srv/hangs && reboot_host && until_true 90 has_no_jobs || return 1
    read -ra times < <(on 1 systemctl show -P UserspaceTimestampMonotonic -P FinishTimestampMonotonic | xargs)
    elapsed_ms=$(((times[1] - times[0]) / 1000))
    [ $elapsed_ms -gt 0 ] && until_true 30 drained_are && on 1 rm /srv/hangs && bring_back restart
}

# An entry's runner is still there when the drain of a shutdown ends.
boot_with_runner() {
    on 1 rm -f /srv/drain-at-stop && boot_without_bff && on 1 grep -x inactive /srv/drain-at-stop
}
write_runner() {
    on 1 install -m 755 /dev/stdin /srv/route <<'END' || return 1
#!/bin/sh
if [ "$1" = set ]; then echo "$2" >"$RUNTIME_DIRECTORY/route"; else cat "$RUNTIME_DIRECTORY/route" 2>/dev/null || echo in; fi
END
    on 1 tee /etc/glbpd/apply-route.conf <<<'APPLY="web --self /srv/route"'
}
fault_boot() {
    write_runner &&
        on 1 install -Dm 644 /dev/stdin /etc/systemd/system/glbpd-apply@route.service.d/test.conf \
            <<<$'[Service]\nExecStopPost=+-sh -c "systemctl is-active glbpd-drain@bff >/srv/drain-at-stop"' &&
        on 1 systemctl -q enable --now glbpd-apply@route && is_not_delayed $NO_WAIT_MS boot_with_runner &&
        on 1 systemctl -q disable --now glbpd-apply@route
}

# ---- It drains in time ----

# own_stop_sees STATE: the gateway's state when the BFF's own ExecStop= runs, such as pm2's.
own_stop_sees() {
    local file=/etc/systemd/system/bff.service.d/stop.conf status
    on 1 install -Dm 644 /dev/stdin $file <<<$'[Service]\nExecStop=sh -c "glbpctl pool >/srv/pool-at-stop; kill $MAINPID"' &&
        on 1 systemctl daemon-reload && restart_bff && on 1 grep -E "bff-1 +$1" /srv/pool-at-stop
    status=$?
    on 1 rm $file && on 1 systemctl daemon-reload && return $status
}
fault_own_stop() {
    own_stop_sees draining
}
fault_own_stop_without_unit() {
    without_drain_unit own_stop_sees active
}

fault_one_group() {
    on 1 sh -ec "$(node tests/support/code-blocks.mjs drain-unit-group)" &&
        on 1 systemctl stop bff && drained_are web && on 1 systemctl start bff && until_true 30 drained_are
    local status=$?
    on 1 rm /etc/glbpd/drain-bff.conf && return $status
}

# ---- It leaves no host drained ----

stop_unit_alone() {
    on 1 systemctl restart glbpd-drain@bff && without_drain_unit true &&
        on 1 systemctl stop 'glbpd*' && on 1 systemctl start glbpd glbpd-forward glbpd-handover && drained_are &&
        on 1 systemctl start glbpd-drain@bff
}
fault_unit_stops() {
    never_drains stop_unit_alone
}

has_retried() {
    [ "$(on 1 systemctl show -P NRestarts glbpd-drain@bff)" -gt 0 ]
}
fault_late_agent() {
    on 1 systemctl stop bff && drained_are web pages && on 1 systemctl stop glbpd && on 1 systemctl start bff &&
        until_true 30 has_retried && on 1 systemctl start glbpd && until_true 30 drained_are
}

# The other BFFs are down, so the restart waits until it is cancelled.
fault_cancelled_restart() {
    local job
    say_503 2 3 && until_true 30 has_active 1 1 && on 1 systemctl restart --no-block bff && until_true 30 drained_are web pages &&
        job=$(on 1 systemctl show -P Job bff) && on 1 systemctl cancel "$job" && recover_others &&
        until_true 60 has_no_jobs && until_true 30 drained_are && on 1 systemctl start glbpd-drain@bff
}

# The operator's drain of one group stays, and the unit's drain of the other does not.
fault_earlier_drain() {
    on 1 glbpctl drain web && on 1 systemctl stop bff && drained_are web pages && on 1 systemctl start bff &&
        until_true 30 has_started && drained_are web && on 1 glbpctl undrain web --wait
}

# fails_with INSTANCE TEXT
fails_with() {
    on 1 systemctl start "glbpd-drain@$1"
    until_true 30 on 1 systemctl -q is-failed "glbpd-drain@$1" &&
        until_true 30 on 1 sh -c "journalctl -q -u glbpd-drain@$1 | grep '$2'" && on 1 systemctl reset-failed "glbpd-drain@$1"
}
fault_wrong_names() {
    until_true 30 has_started && fails_with bf 'systemd has no unit bf.service' &&
        on 1 tee /etc/glbpd/drain-nginx.conf <<<GROUP=wbe && fails_with nginx 'no group wbe'
}
