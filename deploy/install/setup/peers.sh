# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: compares the hosts with the peers in an existing gateway.json. It changes nothing.

new_peers='' removed_peers=''

# The agent has one address, so it cannot reach a peer from another than the rest. A host with several uplinks advertises one.
check_peer_network() {
    [ -z "$peer_sources" ] || has_word "$(source_for "$2")" "$peer_sources" || [ "${own_ip:-none}" = "$config_advertise" ] && return
    remedy="list the hosts by their addresses in that network"
    ! $client || remedy="give each host's address in that network too, as in --hosts ${1%".$site_name"}=ADDRESS"
    problem "transport.peers in $CONFIG has ${config_peers%% *}, but $1 is at $2, in another network: $remedy, or change the setting"
    return 1
}

# read_peer PEER: a name may have several addresses, and goes only with the last of them.
read_peer() {
    ips='' own_ips=''
    for ip in $(ipv4s_of "$1"); do
        if is_local "$ip"; then own_ips="$own_ips $ip"; else ips="$ips $ip" peer_sources="$peer_sources $(source_for "$ip")"; fi
    done
    known="$known $1 $ips"
    rest=$(without "$ips" "$removed_ips")
    if has_word "$1" "$removed_names $(words "$removed_hosts")" || { [ -n "$ips" ] && [ -z "$rest$own_ips" ]; }; then
        removed_peers="$removed_peers $1"
    elif [ -n "$(without "$rest" "$others")" ] || { [ -z "$ips$own_ips" ] && ! has_word "$1" "$other_names"; }; then
        staying="$staying $1"
    fi
}

# The first peer would turn multicast off, so a file without peers gets none.
plan_peers() {
    is_configured && [ -n "$config_peers" ] || return 0
    known='' peer_sources='' staying='' has_ipv4_peer=false
    for peer in $config_peers; do
        read_peer "$peer"
        [ -z "$ips$own_ips" ] || has_ipv4_peer=true
    done
    if ! $has_ipv4_peer; then
        note "no peer in $CONFIG has an IPv4 address, so this command adds none. Keep transport.peers up to date yourself."
        return
    fi
    while read -r name _ ip; do
        if has_word "$ip" "$known" || has_word "$name" "$known"; then continue; fi
        check_peer_network "$name" "$ip" || return 0
        new_peers="$new_peers $ip"
    done <"$work/hosts"
    [ -z "$staying" ] || note "these peers are not in --hosts, and stay:$staying. To remove one, drain it, and pass it as --remove-host."
}
