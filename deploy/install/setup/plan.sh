# shellcheck shell=sh disable=SC2154,SC2034  # the parts share their variables
# Part of glbpd-setup: runs all checks, and plans what the run must do. It changes nothing.

# What the services need because of a change: reload, restart-UNIT and start-forwarder.
# A run records these words before it changes the file, so that the next one completes a run that was killed.
UNFINISHED=/run/glbpd-setup.unfinished
needed='' adds_further_address=false

needs() {
    has_word "$1" "$needed" || needed="$needed $1"
}

is_needed() {
    has_word "$1" "$needed"
}

is_enabled() {
    systemctl --quiet is-enabled "$1" 2>/dev/null
}

# Whether the host has what --address gives, even as none.
# The last step enables all units at once. So if only some are enabled, the operator has chosen that.
# The hosts of tutorial.md drain too, so the drain unit counts only beside the nginx file.
is_set_up() {
    is_configured || return 1
    if is_enabled glbpd-handover || { [ "$address" != none ] && is_enabled glbpd-forward; }; then return; fi
    [ -e "$NGINX_FILE" ] && [ "$unit" != none ] && is_enabled "glbpd-drain@$unit"
}

is_address_new() {
    [ "$address" != none ] && ! { has_word "$address" "$config_addresses" && is_enabled glbpd-forward; }
}

check_for_client() {
    recall_options
    read_nginx || return 0
    if $for_address && { ! is_set_up || lacks_nginx_file || is_address_new; }; then check_nginx_for_address; fi
    check_site_block || return 0
    choose_health_target
    check_bff
    [ "$health_path" = /health ] || note_other_health_route
}

# On a host that is set up, doctor finds what has gone wrong since. With the includes, the BFF was checked for the client.
check_for_address_alone() {
    health=${health:-${file_health:-http://127.0.0.1:3000/health}}
    if ! is_set_up || lacks_nginx_file; then
        if read_nginx; then
            check_nginx_for_address
            about_nginx judge judge-localhost
            check_edits "$(pending_edits)"
        fi
        if needs_nginx_file || ! has_includes; then check_bff; fi
    elif is_address_new && read_nginx; then
        check_listen_addresses
    fi
}

check_prerequisites() {
    check_key
    check_nginx_file
    check_agent_port
    ! lacks_nginx_file || check_own_health_port
    plan_peers
    warn_of_unknown_removal
    if $client; then check_for_client; else check_for_address_alone; fi
    check_other_hosts
    check_address
    ! $for_address || note_http3
}

# The owner may have written the address into the file, without loading it.
plan_services() {
    is_configured || needed=''
    [ ! -e $UNFINISHED ] || needed="$needed $(cat $UNFINISHED)"
    if changes_config || { $for_address && ! $was_set_up; }; then needs reload; fi
    [ "$address" != none ] || return 0
    if ! $was_set_up || [ -z "$config_addresses" ]; then needs start-forwarder; fi
    if [ -n "$config_addresses" ] && ! has_word "$address" "$config_addresses"; then
        adds_further_address=true
        warning "this host has the virtual address $config_addresses, and gets $address too. If that is a mistake," \
            "follow \"Changes and removal\" in modes/forwarders.md."
    fi
    if agent_lacks_address; then
        needs reload
        needs restart-glbpd-forward
        [ -n "$loaded_addresses" ] || needs start-forwarder
    fi
}

plan() {
    check_existing_config
    find_hosts
    check_removal
    if ! $is_leaving; then
        check_prerequisites
        stop_at_problems
        if $for_address && is_set_up; then was_set_up=true; else was_set_up=false; fi
        plan_config
        plan_services
    fi
    stop_at_problems
}

print_plan() {
    if $is_leaving; then
        echo "would take this host out of the cluster, and disable glbpd's units"
        return
    fi
    ! lacks_nginx_file || echo "would write $NGINX_FILE, and reload nginx"
    ! $client || has_current_includes || echo "would write the includes in $INCLUDES, and reload nginx"
    [ -e "$KEY" ] || [ -z "$key" ] || echo "would write $KEY"
    is_configured || echo "would write $CONFIG"
    ! changes_config || { echo "would change $CONFIG:" && cat "$work/changes"; }
    for name in glbpd glbpd-forward; do
        if is_needed "restart-$name" && systemctl --quiet is-active $name; then echo "would restart $name"; fi
    done
    for name in $(! needs_agent || echo glbpd) $(new_units); do
        systemctl --quiet is-active "$name" || echo "would start $name"
    done
}
