# shellcheck shell=bash
# shellcheck disable=SC2016  # single quotes hold text for a host's shell or agent
# What every format must do when it is installed or upgraded, on host 2. COMMAND installs or upgrades.
: "${dir:?}"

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
            [ "$(systemctl show -P ExecMainStatus glbpd)" = 2 ] && glbpd --check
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
    on 2 tee /etc/glbpd/gateway.json <<<'{ "expand_env": true, "http": { "admin_lister": "${ADMIN}" } }'
    is_refused "new version refuses" "$@" && grep -q admin_lister "$dir/output" &&
        on 2 rm /etc/glbpd/gateway.json && is_refused "gateway.json is missing" "$@" &&
        on 2 grep -q admin_lister "$glbpctl" && [ "$(agent_pid)" = "$before" ] &&
        on 2 test ! -e "$glbpctl.upgrade" -a ! -e /opt/glbpd.new
    status=$?
    on 2 mv /srv/glbpctl "$glbpctl" && on 2 mv /srv/gateway.json /etc/glbpd && on 2 rm /etc/default/glbpd && return $status
}
