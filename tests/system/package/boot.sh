# shellcheck shell=bash
# shellcheck disable=SC2016  # single quotes hold text for a host's shell
# shellcheck disable=SC2154  # hosts.sh sets `hosts`
# Host 3 reboots, and its agent and forwarder start before it has its name, its address and a file.

# The check is for the sake of its CA file: it fails, but costs only a little weight.
LATE_CONFIG='{ "auth": { "keys": [ { "id": 1, "file": "/etc/glbpd/key" } ] },
    "url_allow": [ "http://10.77.0.1:3000", "http://10.77.0.2:3000", "http://10.77.0.3:3000" ],
    "groups": [ { "addresses": [ "10.77.0.101" ], "ports": [ 3000 ], "weighting": { "upper": 50 },
        "checks": [ { "url": "https://localhost/", "ca": "/run/late.pem", "decrement": 1 } ] } ] }'

# has_rebooted N OLD_PID
has_rebooted() {
    [ ! -d "/proc/$2" ] && is_up "$1"
}
# It changes `hosts`, so it must not run within a check.
reboot_unprepared() {
    on 3 cp /etc/glbpd/gateway.json /srv/before.json && on 3 tee /etc/glbpd/gateway.json <<<"$LATE_CONFIG" >/dev/null &&
        on 3 tee /etc/hostname <<<localhost >/dev/null || return 1
    on 3 systemctl reboot 2>/dev/null
    until_true 120 has_rebooted 3 "${hosts[3]}"
}
# has_logged UNIT TEXT
has_logged() {
    on 3 journalctl -q --boot -u "$1" | grep -c "$2" >/dev/null
}
late_things_arrive() {
    until_true 30 has_logged glbpd late.pem && until_true 30 has_logged glbpd-forward late.pem &&
        on 3 cp /etc/ssl/certs/ca-certificates.crt /run/late.pem && until_true 30 has_logged glbpd 'waiting .* host name' &&
        on 3 hostname bff-3 && until_true 20 on 3 systemctl is-active -q glbpd && has_logged glbpd url_allow
    local status=$?
    make_host 3
    [ $status = 0 ] && until_true 40 all_in_pool 1 2 3 && ! on 1 glbpctl members | grep localhost &&
        until_true 30 ring_is bff-2 bff-3 && on 3 systemctl is-active glbpd-forward && return
    on 3 journalctl --boot -n 25 -u glbpd -u glbpd-forward
    return 1
}
is_retried() {
    [ "$(on 3 systemctl show -P NRestarts "$1")" -gt 0 ] && [ "$(on 3 systemctl show -P ExecMainStatus "$1")" = 1 ]
}
has_given_up() {
    on 3 systemctl is-failed -q "$1" && [ "$(on 3 systemctl show -P ExecMainStatus "$1")" = 2 ]
}
typo_fails_after_boot() {
    on 3 bash -c 'touch /run/systemd/notify; sed -i s/groups/grups/ /etc/glbpd/gateway.json; systemctl restart glbpd glbpd-forward'
    until_true 20 is_retried glbpd && until_true 20 is_retried glbpd-forward
    local status=$?
    end_boot 3
    until_true 20 has_given_up glbpd && until_true 20 has_given_up glbpd-forward || status=1
    on 3 bash -c 'hostname bff-3; mv /srv/before.json /etc/glbpd/gateway.json; systemctl restart glbpd glbpd-forward' && return $status
}
# The wait for a name ends before systemd's patience does.
localhost_starts_at_boot() {
    on 3 bash -c 'touch /run/systemd/notify; hostname localhost; cp /etc/glbpd/gateway.json /srv/before.json
        sed -i "1s/{/{ \"node\": \"bff-3\",/; s/\"ports\"/\"labels\": { \"host\": \"\${HOSTNAME}\" }, &/" /etc/glbpd/gateway.json
        systemctl restart glbpd && [ $SECONDS -ge 29 ]'
    local status=$?
    end_boot 3
    on 3 bash -c 'hostname bff-3; mv /srv/before.json /etc/glbpd/gateway.json; systemctl restart glbpd' && return $status
}
