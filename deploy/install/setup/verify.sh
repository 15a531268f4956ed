# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: reads the state of the running agent, and reports the result of the run. It changes nothing.

# tests/lint/remarks.mjs compares these patterns with the source of doctor.
DRAINED=': this gateway was drained manually: '
UNTESTED=': steering by [^ ]+ is untested'
# The lines of doctor that are not problems. Any other line counts as one.
REMARKS='^note: |^[^ ]+ held by |: the relay path (through [0-9]+ hosts works|was not tested)'
REMARKS="$REMARKS|$UNTESTED| does not answer pings; |: warning, in case you load this file: "
# The lines in which doctor advises to start the units that run beside the agent.
# shellcheck disable=SC2034  # steps.sh uses it
UNIT_ADVICE='glbpd-(forward|handover)'

# members_with FIELD: prints the addresses of the other live agents for which that field of the status is true.
members_with() {
    glbpctl members --json 2>/dev/null | awk -F '"' -v field="$1" '
        $2 == "address" { ip = $4; sub(/:[0-9]+$/, "", ip) }
        $2 == "alive" { alive = $3 ~ /true/ }
        $2 == field && $3 ~ /true/ && alive { print ip }' | sort -u
}

# hears IP: directly, or through other agents.
hears() {
    members_with alive | grep -Fqx "$1"
}

# False if no agent runs.
agent_lacks_address() {
    glbpctl status --json >"$work/status" 2>/dev/null && ! grep -Fq "\"$address\"" "$work/status"
}

# doctor_passes [ARGUMENT…]
# doctor counts a drain as a problem, but a deploy may run this command while it has drained the host.
# doctor names the hosts that have warnings only if it finds nothing else, so the drain would hide those.
# shellcheck disable=SC2120  # client-verify.sh passes arguments
doctor_passes() {
    glbpctl doctor "$@" >"$work/doctor" 2>&1 && return
    grep -q "$DRAINED" "$work/doctor" || return 1
    members_with warns | sed 's/$/: its agent reports a problem: run glbpctl doctor on that host/' >>"$work/doctor"
    ! grep -Eqv "$DRAINED|$REMARKS" "$work/doctor"
}

# The forwarders need a few seconds to test the path between them.
is_verified() {
    doctor_passes && ! grep -Eq "$UNTESTED" "$work/doctor"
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
    hears "$1" && { $was_set_up || [ "$address" = none ] || members_with forwards | grep -Fqx "$1"; }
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
    within 20 is_verified || doctor_passes || fail_with_doctor
    cat "$work/doctor"
    print_next_steps
}
