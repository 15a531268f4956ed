# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: reads the state of the running agent, and reports the result of the run. It changes nothing.

# hears IP: directly, or through other agents.
hears() {
    read_status
    has_word "$1" "$heard_ips"
}

# False if no agent runs.
agent_lacks_address() {
    read_status
    $agent_runs && ! has_word "$address" "$loaded_addresses"
}

# doctor_passes [NAME=VALUE…]: a manual drain of this host is no problem.
# shellcheck disable=SC2120  # some callers pass no argument
doctor_passes() {
    glbpctl for-setup doctor "$@" >"$work/doctor" 2>&1
}

print_next_steps() {
    if [ "$address" = none ]; then
        echo "Next, give the site a floating IP or DNS records, as modes/entry.md describes."
    else
        pointing=", then point $site_name at $address"
        ! has_word "$address" "$(ipv4s_of "$site_name")" || pointing=''
        echo "Test the address from a user's machine$pointing:"
        echo "  curl -fsS --fail-early -m 5 -o /dev/null --http1.1 -H 'Connection: close' --connect-to ::$address: '$site/?[1-30]'"
    fi
}

# has_address_half IP: in a cluster that ran before, an agent is heard before its host has a forwarder.
# A host may also run none on purpose, so a run that starts none leaves that to doctor.
has_address_half() {
    if uses_health_port && ! { $was_set_up && is_needed start-forwarder; } && serves_health_route "$1"; then return; fi
    hears "$1" && { ! is_needed start-forwarder || has_word "$1" "$forwarding_ips"; }
}

# is_done NAME IP
is_done() {
    if $client && { ! is_listed "$1" || lacks_page "$1"; }; then return 1; fi
    ! $for_address || has_address_half "$2"
}

print_deploy_command() {
    case $unit in
    none | pm2*) echo "Deploy with: glbpctl drain all --wait && YOUR_RESTART && glbpctl undrain all --wait" ;;
    esac
}

# die_with_doctor TEXT…
die_with_doctor() {
    glbpctl doctor >&2 || true
    die "$@"
}

fail_with_doctor() {
    cat "$work/doctor"
    die "this host is set up, but doctor finds a problem"
}

# While the hosts' lists of peers or addresses differ, doctor finds a problem, and this host cannot tell whether it is the last.
is_in_transition() {
    [ -n "$removed_hosts" ] || $adds_further_address
}

conclude() {
    print_deploy_command
    remaining=''
    while read -r name _ ip; do
        is_done "$name" "$ip" && continue
        if $client; then remaining="$remaining ${name%".$site_name"}"; else remaining="$remaining $ip"; fi
    done <"$work/hosts"
    if [ -n "$remaining" ]; then
        echo "This host is ready. Run the same command on:$remaining"
        [ -z "$new_peers" ] || echo "Every old host needs it too, so that it gets the new peer."
    elif is_in_transition; then
        echo "This host is ready. When the command has run on all hosts, glbpctl doctor must find nothing wrong."
    else
        # The forwarders need a few seconds to test the path between them.
        ! $for_address || within 20 doctor_passes stage=until-tested || doctor_passes || fail_with_doctor
        if $client; then ask_doctor_about_pages; else cat "$work/doctor"; fi
        ! $client || echo "All hosts are ready. If your app lacks the client, add it next, as https.md describes."
        ! $for_address || print_next_steps
    fi
}
