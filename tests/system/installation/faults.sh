# shellcheck shell=bash
# The small faults. Each function injects one into all three hosts, unless it names a host, and ends it again.
: "${dir:?}" "${here:?}" "${name_server?}"

# on_all COMMAND…: at the same time.
on_all() {
    local host pid pids=()
    for host in 1 2 3; do
        on $host "$@" &
        pids+=($!)
    done
    for pid in "${pids[@]}"; do
        wait "$pid" || return 1
    done
}

# Halfway through, every agent restarts, and must find its peers without DNS.
fault_dns_outage() {
    kill "$name_server" && wait "$name_server"
    sleep 3
    ! on 1 getent hosts bff-2.shop.example.com && { ! has_glbpd || on_all systemctl restart glbpd; } && sleep 3 &&
        await 30 is_whole
    local status=$?
    start_name_server
    return $status
}

serves_new_certificate() {
    openssl s_client -connect "bff-$1.shop.example.com:443" </dev/null 2>/dev/null |
        grep -qF "$(openssl x509 -in "$dir/shop.pem" | tail -n 3 | head -n 1)"
}
fault_certificate_renewal() {
    local host
    issue_certificate || return 1
    for host in 1 2 3; do
        on $host tee /etc/ssl/site.pem <"$dir/shop.pem" >/dev/null && on $host systemctl reload nginx &&
            until_true 30 serves_new_certificate $host || return 1
    done
    sleep 2
}

health_is_503() {
    [ "$(on "$1" curl -sS -o /dev/null -w '%{http_code}' http://127.0.0.1:3000/health)" = 503 ]
}
# /health and the API respond 503, while pages that need no database still work.
fault_database_outage() {
    on_all curl -sSf -d '{"status":503}' http://127.0.0.1:3000/fault &&
        health_is_503 1 && health_is_503 2 && health_is_503 3 && sleep 6
    local status=$?
    on_all curl -sSf -d '{"status":0}' http://127.0.0.1:3000/fault && return $status
}

# Meanwhile, other clients must still get the pool in every way. On a busy machine, the TLS handshakes alone can take minutes.
fault_greedy_client() {
    local greedy status
    NODE_EXTRA_CA_CERTS=$dir/ca.crt node "$here/greedy.mjs" &
    greedy=$!
    await 400 grep -q '^greedy client:' "$dir/greedy_client.log" && sleep 3 && until_true 10 is_whole
    status=$?
    kill $greedy
    return $status
}

# The host that the page's client asks first.
reboot_host() {
    local before=${hosts[1]:?}
    on 1 systemctl reboot
    until_true 60 test ! -e "/proc/$before" && await 120 is_up 1
}

# Without a drain, like the control's.
fault_reboot() {
    if has_glbpd; then without_drain_unit reboot_host; else reboot_host; fi
}

# The page's first step again, which replaces the files and restarts the services.
fault_upgrade() {
    has_glbpd || { sleep 3; return; }
    local before
    before=$(on 3 systemctl show -P MainPID glbpd)
    run_script "$dir/blocks/01.sh" && [ "$(on 3 systemctl show -P MainPID glbpd)" != "$before" ] && sleep 2
}
