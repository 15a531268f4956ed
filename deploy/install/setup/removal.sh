# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: --remove-host, on the hosts that stay and on the one that goes.

DRAIN_FIRST='run "glbpctl drain all --wait" on it first'

check_removal() {
    [ -n "$removed_hosts" ] || return 0
    read_status
    ! $is_leaving || ! $is_serving || problem "this host still has users: $DRAIN_FIRST"
    for ip in $removed_ips; do
        ! has_word "$ip" "$serving_ips" || problem "the host at $ip still has users: $DRAIN_FIRST"
    done
    for ip in $(getent ahostsv4 "$site_name" | awk '!seen[$1]++ && $1 !~ /^127\./ { print $1 }'); do
        ! has_word "$ip" "$(without "$removed_ips" "$config_addresses")" ||
            warning "$site_name still leads to the removed host at $ip, which would keep serving an old app. Change that DNS record."
    done
}

# A dead host cannot leave by itself.
evict_removed_hosts() {
    [ -n "$removed_hosts" ] || return 0
    read_status
    for pair in $lost_nodes; do
        ! has_word "${pair#*=}" "$removed_ips" || glbpctl evict "${pair%=*}" || die "${pair%=*} is still in the pool"
    done
}

# Without the forwarder, such a connection is reset, and its browser may repeat a POST.
has_no_connections() {
    for each in $config_addresses; do
        [ -z "$(ss -Htn state established src "[$each]")" ] || return 1
    done
}

# With this setting, the agent takes its gateway out of the pool as it stops. The file gets it only for that moment.
stop_agent_for_good() {
    edit_config leaves=true <"$CONFIG"
    stop_at_problems
    on_failure "glbpctl reload"
    create "$CONFIG" root 644 cat "$work/gateway.json" >/dev/null
    glbpctl reload >/dev/null || die "the agent has not loaded $CONFIG"
    systemctl stop glbpd
    create "$CONFIG" root 644 cat "$work/old-${CONFIG##*/}" >/dev/null
    keep_changes
}

# The drain stays, so that a stale list of hosts does not give this one users again.
leave_cluster() {
    within 30 has_no_connections ||
        die "this host still has connections at its virtual address, such as WebSockets or long requests. Wait until they have ended," \
            "or end them with systemctl restart nginx. Then run this command again"
    [ "$unit" = none ] || systemctl --quiet disable --now "glbpd-drain@$unit"
    ! systemctl --quiet is-active glbpd || stop_agent_for_good
    systemctl --quiet disable --now glbpd glbpd-handover glbpd-forward
    [ ! -d /run/glbpd-forward ] || glbpctl forward --cleanup
    echo "This host has left the cluster, and glbpd's units are disabled. To uninstall glbpd, follow \"Uninstall\" in hosts.md."
}
