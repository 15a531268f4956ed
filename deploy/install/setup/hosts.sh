# shellcheck shell=sh disable=SC2154,SC2034  # the parts share their variables
# Part of glbpd-setup: finds the hosts' names and addresses, and this host among them. It changes nothing.
# It leaves a line for each other host in $work/hosts: its name, its public address, and that of its agent.

# In these lists, a space comes before each item.
others=''      # the addresses of the other hosts' agents
host_names=''  # for the client: the names of all hosts, including those of earlier runs
other_names='' # those in --hosts, without this host's
own_name=''
own_ip='' # this host's address, if --hosts gives one
file_names=''  # those that nginx has now
removed_names='' removed_ips='' removes_listed_host=false
is_leaving=false # --remove-host names this host

# url_of NAME
url_of() {
    echo "https://$1${authority#"$site_name"}"
}

# ipv4s_of NAME: prints each of its IPv4 addresses on a line.
ipv4s_of() {
    getent ahostsv4 "$1" | awk '!seen[$1]++ { print $1 }'
}

# route_field ROUTE NAME: prints the word after NAME in a line of "ip route".
route_field() {
    echo "$1" | sed -n "s/.* $2 \\([^ ]*\\).*/\\1/p"
}

# source_for IP: prints the address from which this host reaches it.
source_for() {
    route_field "$(ip -o route get "$1" 2>/dev/null)" src
}

is_local() {
    case $(ip -o route get "$1" 2>/dev/null) in local\ *) return 0 ;; esac
    return 1
}

# read_entry NAME[=IP]: sets name, public_ip, and ip for the agent. An address may be empty.
read_entry() {
    name=${1%=*}
    case $client:$name in true:*.* | false:*) ;; *) name=$name.$site_name ;; esac
    public_ip=$(ipv4s_of "$name" | head -n 1)
    case $1 in *=*) ip=${1#*=} ;; *) ip=$public_ip ;; esac
}

# Adds what read_entry has found to the removed hosts.
mark_removed() {
    removed_names="$removed_names $name" removed_ips="$removed_ips $public_ip $ip"
    ! is_local "$ip" || is_leaving=true
}

# With the client, a name is compared only with names: after its record is deleted, a wildcard record may give it another host's address.
is_removed() {
    has_word "$name" "$removed_names" && return
    [ -n "$ip" ] || return 1
    if $client; then
        has_word "$ip" "$removed_names" || has_word "$public_ip" "$removed_names"
    else
        has_word "$ip" "$removed_ips" || { $is_leaving && is_local "$ip"; }
    fi
}

# check_record NAME IP: a wildcard record gives every name that has no record of its own the same address.
check_record() {
    twin=$(awk -v ip="$2" '$2 == ip { print $1; exit }' "$work/records")
    [ -z "$twin" ] || problem "$twin and $1 both resolve to $2: give each name a DNS record with the address of its own host"
    echo "$1 $2" >>"$work/records"
    [ -z "$twin" ]
}

# Adds what read_entry has found to the hosts.
add_host() {
    if [ "$ip" = "$address" ]; then
        problem "$address is the address of a host: --address needs an unused one"
    elif ! route=$(ip -o route get "$ip" 2>/dev/null); then
        if $client; then
            problem "this host has no route to $name at $ip: correct --hosts, or the DNS record"
        else
            problem "this host has no route to $name: correct --hosts"
        fi
    elif [ "${route%% *}" != local ]; then
        ! has_word "$ip" "$others" || return 0
        others="$others $ip" other_names="$other_names $name"
        echo "$name $public_ip $ip" >>"$work/hosts"
    elif $client && [ -n "$own_name" ]; then
        problem "both $own_name and $name lead to this host: give each name the address of its own host"
    else
        is_leaving=false
        ! $client || own_name=$name
        case $ip in 127.*) ;; *) own_ip=${own_ip:-$ip} ;; esac
    fi
}

add_named_host() {
    if [ "$name" = "$site_name" ]; then
        problem "$name is the site's name: --hosts needs a name of its own for each host"
        return
    fi
    ! has_word "$name" "$given_names" || return 0
    given_names="$given_names $name"
    if [ -z "$public_ip" ]; then
        problem "$name does not resolve to an IPv4 address: create that DNS record, or write the host's full name in --hosts"
    elif check_record "$name" "$public_ip"; then
        add_host
    fi
}

# The names of earlier runs stay, in their order.
list_host_names() {
    ! has_includes || must_learn include-facts <"$INCLUDES/server.conf"
    for name in $file_names $given_names; do
        has_word "$name" "$host_names $removed_names" || host_names="$host_names $name"
    done
}

find_hosts() {
    earlier_problems=$problems given_names=''
    : >"$work/records"
    : >"$work/hosts"
    for entry in $(words "$removed_hosts"); do
        read_entry "$entry"
        mark_removed
    done
    for entry in $(words "$hosts"); do
        read_entry "$entry"
        if is_removed; then
            mark_removed
            removes_listed_host=true
        elif $client; then
            add_named_host
        elif [ -z "$ip" ]; then
            problem_or_by_hand "$name does not resolve to an IPv4 address: write its address in --hosts"
        else
            add_host
        fi
    done
    removed_ips=$(without "$removed_ips" "$(cat "$work/hosts" "$work/records" | tr '\n' ' ')")
    ! $client || list_host_names
    [ "$problems" = "$earlier_problems" ] || return 0
    ! $client || $is_leaving || [ -n "$own_name" ] ||
        problem "no name in --hosts resolves to an address of this host: add this host, or correct its DNS record." \
            "Behind NAT, as in a cloud, give each host's private address too, as in --hosts bff-1=10.0.0.1,bff-2=10.0.0.2"
    [ -n "$others" ] || problem "--hosts names no other host: a cluster needs at least two"
}
