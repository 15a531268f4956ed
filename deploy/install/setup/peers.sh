# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: compares the hosts with the peers in an existing gateway.json. It changes nothing.

new_peers='' removed_peers=''

# The agent has one address, so it cannot reach a peer from another than the rest. A host with several uplinks advertises one.
check_peer_network() {
    has_word "$(source_for "$2")" "$peer_sources" || { [ -n "$own_ip" ] && [ "$own_ip" = "$config_advertise" ]; } && return
    remedy="list the hosts by their addresses in that network"
    ! $client || remedy="give each host's address in that network too, as in --hosts ${1%".$site_name"}=ADDRESS"
    problem "transport.peers in $CONFIG has ${config_peers%% *}, but $1 is at $2, in another network: $remedy, or change the setting"
    return 1
}

# The first peer would turn multicast off, so a file without peers gets none.
plan_peers() {
    is_configured && [ -n "$config_peers" ] || return 0
    known='' peer_sources='' staying=''
    for peer in $config_peers; do
        ip=$(ipv4_of "$peer")
        if has_word "$peer" "$removed_names $(words "$removed_hosts")" || has_word "${ip:-$peer}" "$removed_ips"; then
            removed_peers="$removed_peers $peer"
        elif ! has_word "${ip:-$peer}" "$others" && ! has_word "$peer" "$other_names" && ! is_local "$ip"; then
            staying="$staying $peer"
        fi
        known="$known $peer $ip"
        is_local "$ip" || peer_sources="$peer_sources $(source_for "$ip")"
    done
    while read -r name _ ip; do
        if has_word "$ip" "$known" || has_word "$name" "$known"; then continue; fi
        check_peer_network "$name" "$ip" || return 0
        new_peers="$new_peers $ip"
    done <"$work/hosts"
    [ -z "$staying" ] || note "these peers are not in --hosts, and stay:$staying. To remove one, drain it, and pass it as --remove-host."
}
