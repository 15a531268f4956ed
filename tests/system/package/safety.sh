# shellcheck shell=bash
# shellcheck disable=SC2016  # single quotes hold text for a host's shell or agent
# What every format must do when it is installed or upgraded, on host 2. COMMAND installs or upgrades.
: "${dir:?}"

# The line of the sample, for the files that replace it.
AUTH='"auth": { "keys": [ { "id": 1, "file": "/etc/glbpd/key" } ] }'

# give_key N: the same on all hosts.
give_key() {
    printf '%064d\n' 7 | on "$1" sh -c 'umask 377 && cat >/etc/glbpd/key && chown glbpd /etc/glbpd/key'
}
agent_pid() {
    on 2 systemctl show -P MainPID glbpd
}
is_only_enabled() {
    on 2 systemctl is-enabled glbpd && [ "$(on 2 systemctl show -P ActiveState glbpd)" = inactive ]
}
# warns_of_taken_port COMMAND…: a first installation, while another program has port 8080 and none has 8081.
warns_of_taken_port() {
    local status
    on 2 systemd-run --quiet --unit other node /opt/bff.mjs --port 8080 || return 1
    until_true 30 on 2 curl -s http://127.0.0.1:8080/health && "$@" >"$dir/installation" 2>&1
    status=$?
    on 2 systemctl stop other
    cat "$dir/installation"
    [ $status = 0 ] && [ "$(grep -o 'warning: .* on port [0-9]*' "$dir/installation")" = 'warning: another program listens on port 8080' ]
}
# awaits_configuration COMMAND…: after a first installation. An upgrade does not start the agent either.
awaits_configuration() {
    is_only_enabled && on 2 "$@" && is_only_enabled
}
# After a first installation, the output has said how to get a key. There is none, so the agent does not start.
awaits_key() {
    grep 'glbpctl genkey' "$dir/installation" && on 2 test ! -e /etc/glbpd/key && ! on 2 systemctl start glbpd &&
        on 2 journalctl --sync && on 2 journalctl -q -n 10 -u glbpd | grep 'cannot be opened.*glbpctl genkey'
}
# starts_if_configured COMMAND…
starts_if_configured() {
    ! on 2 systemctl is-active glbpd && on 2 test -f /etc/glbpd/gateway.json && on 2 "$@" &&
        on 2 systemctl is-enabled glbpd && until_true 20 all_in_pool 2
}
# ships_nginx_files PREFIX: unchanged and uncompressed, so that the owner can copy them.
ships_nginx_files() {
    local file
    for file in deploy/install/nginx/*; do
        on 2 cat "$1/share/doc/glbpd/examples/nginx/${file##*/}" | cmp - "$file" || return 1
    done
}
needs_its_file() {
    on 2 bash -c 'mv /etc/glbpd/gateway.json /srv; ! systemctl restart glbpd &&
            [ "$(systemctl show -P ExecMainStatus glbpd)" = 2 ] && ! glbpd --check
        status=$?; mv /srv/gateway.json /etc/glbpd && systemctl restart glbpd && exit $status'
}

# is_refused MESSAGE COMMAND…
is_refused() {
    ! on 2 "${@:2}" >"$dir/output" 2>&1
    local status=$?
    cat "$dir/output"
    [ $status = 0 ] && grep -q "$1" "$dir/output"
}
# refuses_upgrade INSTALLED_GLBPCTL COMMAND…: one changed letter gives the installed version a setting that the new one
# lacks. The file is valid only with the service's variables.
refuses_upgrade() {
    local glbpctl=$1 before status
    shift
    before=$(agent_pid)
    on 2 cp "$glbpctl" /etc/glbpd/gateway.json /srv && on 2 sed -i s/admin_listen/admin_lister/g "$glbpctl" || return 1
    on 2 tee /etc/default/glbpd <<<'ADMIN=127.0.0.1:8081'
    on 2 tee /etc/glbpd/gateway.json <<<"{ $AUTH, "'"http": { "admin_lister": "${ADMIN}" } }'
    is_refused "new version refuses" "$@" && grep -q admin_lister "$dir/output" &&
        on 2 rm /etc/glbpd/gateway.json && is_refused "gateway.json is missing" "$@" &&
        on 2 grep -q admin_lister "$glbpctl" && [ "$(agent_pid)" = "$before" ] &&
        on 2 test ! -e "$glbpctl.upgrade" -a ! -e /opt/glbpd.new
    status=$?
    on 2 mv /srv/glbpctl "$glbpctl" && on 2 mv /srv/gateway.json /etc/glbpd && on 2 rm /etc/default/glbpd && return $status
}

# Host 2's configuration, variables and drop-ins return to what they were before the command.
restoring_config() {
    local status
    on 2 cp /etc/glbpd/gateway.json /srv/before.json || return 1
    "$@"
    status=$?
    on 2 bash -c 'mv /srv/before.json /etc/glbpd/gateway.json && rm -rf /etc/default/glbpd /etc/systemd/system/glbpd.service.d &&
        systemctl daemon-reload && systemctl restart glbpd' && return $status
}
# write_config SETTINGS [AUTH]
write_config() {
    on 2 tee /etc/glbpd/gateway.json <<<"{ $1, ${2-$AUTH} }"
}
write_drop_in() {
    printf '%s\n' '[Service]' "$@" | on 2 sh -c 'mkdir -p "$0" && cat >"$0/site.conf"' /etc/systemd/system/glbpd.service.d
}
# keeps_agent ERROR COMMAND…: the upgrade stops with that error.
keeps_agent() {
    local before
    before=$(agent_pid)
    is_refused "would not start again" "${@:2}" && grep -q "$1" "$dir/output" && [ "$(agent_pid)" = "$before" ]
}
# restarts_agent COMMAND…: the upgrade succeeds, although check-config refuses the file. It reloads nothing, since an
# installation that fails later must not have applied an edit.
restarts_agent() {
    local before
    before=$(agent_pid)
    ! on 2 glbpctl check-config /etc/glbpd/gateway.json && on 2 "$@" && on 2 systemctl is-active glbpd &&
        [ "$(agent_pid)" != "$before" ] && on 2 journalctl --sync && on 2 journalctl -q "_PID=$before" >"$dir/log" &&
        [ -s "$dir/log" ] && ! grep 'command reload' "$dir/log"
}
# refuses_pending_errors COMMAND…: the agent runs on, while each edit would keep it from starting.
refuses_pending_errors() {
    on 2 tee /etc/default/glbpd <<<NAME=bff-2 && write_config '"node": "${NAME}"' && write_drop_in Environment=LEVEL=info &&
        on 2 systemctl daemon-reload && on 2 systemctl restart glbpd || return 1
    write_config '"nodde": "${NAME}", "log": { "level": "${LEVEL}" }' && keeps_agent nodde "$@" &&
        write_config '"node": "bff-2"' "${AUTH/glbpd\/key/glbpd/kye}" && keeps_agent kye "$@" &&
        write_config '"node": "${NAEM}"' && keeps_agent "NAEM is not set" "$@" &&
        write_config '"node": "${NAME}"' && on 2 tee /etc/default/glbpd <<<'export NAME=bff-2' && keeps_agent "NAME is not set" "$@" &&
        on 2 systemctl stop glbpd && on 2 "$@"
}
# upgrades_with_drop_in COMMAND…: first with variables that neither the agent nor systemd has seen yet; then with a file
# that only the unit can read, and an optional variable without which the URL is not allowed.
upgrades_with_drop_in() {
    local variables='Environment=NAME=bff-2 URL=http://10.77.0.2:3000'
    on 2 systemctl restart glbpd && write_drop_in "$variables" SupplementaryGroups=adm &&
        write_config '"node": "${NAME}", "groups": [ { "url": "${URL}", "checks": "/health" } ]' && restarts_agent "$@" &&
        on 2 install -m 640 -g adm /etc/ssl/certs/ca-certificates.crt /srv/ca.pem &&
        write_config '"url_allow": [ "http://10.77.0.2:3000" ], "groups": [ { "url": "${URL:-http://localhost}",
            "checks": [ { "url": "https://localhost/", "ca": "/srv/ca.pem" } ] } ]' && restarts_agent "$@"
}
# upgrades_with_other_values COMMAND…: the unit's value differs from that of check-config. First it has an escape; then a
# second file overrides a placeholder; then it has changed since the start.
upgrades_with_other_values() {
    local groups='"groups": [ { "url": "${URL}" } ]'
    on 2 tee /etc/default/glbpd <<<'URL=http\://localhost:3000' && write_config "$groups" && restarts_agent "$@" &&
        on 2 tee /etc/default/glbpd <<<URL=placeholder && on 2 tee /srv/variables <<<URL=http://localhost:3000 &&
        write_drop_in EnvironmentFile=/srv/variables && restarts_agent "$@" &&
        on 2 rm /etc/default/glbpd && on 2 tee /srv/variables <<<URL=http://10.77.0.2:3000 &&
        write_config '"url_allow": [ "http://10.77.0.2:3000" ], '"$groups" && restarts_agent "$@"
}
# gateway.json is not the file that the unit runs on.
start_on_template() {
    write_drop_in 'ExecStartPre=sh -c "sed s/@NAME@/bff-2/ /etc/glbpd/gateway.json >/run/glbpd/gateway.json"' \
        ExecStart= 'ExecStart=glbpd -c /run/glbpd/gateway.json' &&
        on 2 systemctl daemon-reload && on 2 systemctl restart glbpd
}
upgrades_with_template() {
    write_config '"node": "@NAME@"' && start_on_template && restarts_agent "$@"
}
# An agent on loopback needs no key.
upgrades_without_key() {
    on 2 tee /etc/glbpd/gateway.json <<<'{ "node": "@NAME@", "transport": { "listen": "127.0.0.1", "peers": [ "127.0.0.1" ] } }' &&
        start_on_template && restarts_agent "$@"
}
# The installed version checks the file if the new one, here a copy with one changed letter, lacks a library.
checks_without_libraries() {
    local upgrade=(sh -ec '. /srv/check.sh; check_upgrade /usr/bin/glbpctl /srv/unloadable')
    on 2 tee /srv/check.sh <deploy/upgrade/check.sh >/dev/null &&
        on 2 sh -c 'sed s/libjansson/libjanssen/ /usr/bin/glbpctl >/srv/unloadable && chmod +x /srv/unloadable' &&
        on 2 "${upgrade[@]}" && write_config '"nodde": "bff-2"' && keeps_agent nodde "${upgrade[@]}" &&
        grep 'needs libraries' "$dir/output"
}
# check_pending_edits INSTALLER COMMAND…
check_pending_edits() {
    check "$1 stops before a restart that an edit would fail, unless the agent is stopped" restoring_config refuses_pending_errors "${@:2}"
    check "$1 upgrades a file that needs a drop-in, without a reload" restoring_config upgrades_with_drop_in "${@:2}"
    check "$1 upgrades a unit whose variables check-config gets wrong" restoring_config upgrades_with_other_values "${@:2}"
    check "$1 upgrades a unit that runs on another file" restoring_config upgrades_with_template "${@:2}"
    check "$1 upgrades an agent on loopback that has no key" restoring_config upgrades_without_key "${@:2}"
}
reloads_by_other_socket() {
    local control='"control": "/run/glbpd/other.sock"'
    write_config "$control" && on 2 systemctl restart glbpd &&
        write_config "$control"', "groups": [ { "labels": { "rack": "reloaded" } } ]' && on 2 systemctl reload glbpd &&
        until_true 10 on 2 sh -c 'curl -s http://127.0.0.1:8080/pool | grep reloaded' &&
        write_config "$control"', "grups": []' && ! on 2 systemctl reload glbpd
}
