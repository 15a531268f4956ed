# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: --remove-host, on the hosts that stay and on the one that goes.

DRAIN_FIRST='run "glbpctl drain all --wait" on it first'

check_removal() {
    [ -n "$removed_hosts" ] || return 0
    read_status
    if $is_leaving && $is_serving; then
        problem "this host still has users: $DRAIN_FIRST"
    elif $is_leaving && ! $agent_runs && is_configured && is_enabled glbpd; then
        problem "glbpd is not running, so this host may still have users: start it, and $DRAIN_FIRST"
    fi
    for ip in $removed_ips; do
        has_word "$ip" "$serving_ips" || continue
        case "$lost_nodes " in
        *"=$ip "*) problem "the host at $ip still has users, and its agent is not heard: start glbpd there, and $DRAIN_FIRST. Or stop its BFF" ;;
        *) problem "the host at $ip still has users: $DRAIN_FIRST" ;;
        esac
    done
    for ip in $(ipv4s_of "$site_name" | grep -v '^127\.'); do
        ! has_word "$ip" "$(without "$removed_ips" "$config_addresses")" ||
            warning "$site_name still leads to the removed host at $ip, which would keep serving an old app. Change that DNS record."
    done
}

# After plan_peers. That is a typing mistake, or a command that is repeated.
warn_of_unknown_removal() {
    [ -n "$removed_hosts" ] && [ -z "$removed_peers" ] && ! $removes_listed_host || return 0
    [ "$(without "$file_names" "$removed_names")" != "$file_names" ] ||
        warning "$removed_hosts is neither in --hosts nor a peer of this host, so there is nothing to remove."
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
    cat "$CONFIG" >"$work/kept"
    edit_config leaves=true <"$work/kept"
    stop_at_problems
    on_failure "glbpctl reload"
    create "$CONFIG" root 644 cat "$work/gateway.json" >/dev/null
    glbpctl reload >/dev/null || die "the agent has not loaded $CONFIG"
    systemctl stop glbpd
    create "$CONFIG" root 644 cat "$work/kept" >/dev/null
    keep_changes
}

# The drain stays, so that a stale list of hosts does not give this one users again.
leave_cluster() {
    within 30 has_no_connections ||
        die "this host still has connections at its virtual address, such as WebSockets or long requests. Wait until they have ended," \
            "or end them with systemctl restart nginx. Then run this command again"
    [ "$unit" = none ] || systemctl --quiet disable --now "glbpd-drain@$unit"
    systemctl --quiet disable --now glbpd-forward glbpd-handover
    if [ -d /run/glbpd-forward ]; then # while the agent runs, which tells the other hosts to stop relaying to this one
        glbpctl forward --cleanup
        rm -r /run/glbpd-forward
    fi
    ! systemctl --quiet is-active glbpd || stop_agent_for_good
    systemctl --quiet disable glbpd
    echo "This host has left the cluster, and glbpd's units are disabled. To uninstall glbpd, follow \"Uninstall\" in hosts.md."
}
