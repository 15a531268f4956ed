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
        [ "$site_name" != "$address" ] || pointing=''
        echo "Test the address from a user's machine$pointing:"
        echo "  curl -fsS --fail-early -m 5 -o /dev/null --http1.1 -H 'Connection: close' --connect-to ::$address: '$site/?[1-30]'"
    fi
}

# is_done IP: in a cluster that ran before the setup, an agent is heard before its host has a forwarder.
# A host may also run none on purpose, so a second run leaves that to doctor.
is_done() {
    serves_health_route "$1" && return
    hears "$1" && { $was_set_up || [ "$address" = none ] || has_word "$1" "$forwarding_ips"; }
}

print_deploy_command() {
    case $unit in
    none | pm2*) echo "Deploy with: glbpctl drain all --wait && YOUR_RESTART && glbpctl undrain all --wait" ;;
    esac
}

fail_with_doctor() {
    cat "$work/doctor"
    die "this host is set up, but doctor finds a problem"
}

conclude() {
    print_deploy_command
    remaining=''
    for ip in $others; do
        is_done "$ip" || remaining="$remaining $ip"
    done
    if [ -n "$remaining" ]; then
        echo "This host is ready. Run the same command on:$remaining"
        return
    fi
    # The forwarders need a few seconds to test the path between them.
    within 20 doctor_passes stage=until-tested || doctor_passes || fail_with_doctor
    cat "$work/doctor"
    print_next_steps
}
