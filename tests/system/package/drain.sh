# shellcheck shell=bash
# glbpd-drain@bff on host 2, through an upgrade and a removal. The suite `installation` tests its rules.

# With another prefix, man does not find the unit's page; unit_is_good checks that link.
drain_unit_starts() {
    on 2 systemd-analyze verify --man=no glbpd-drain@bff.service &&
        on 2 sh -ec "$(node tests/support/code-blocks.mjs drain-unit-enable)" &&
        until_true 30 drain_unit_is_idle
}
drain_unit_is_idle() {
    [ "$(on 2 systemctl show -P SubState glbpd-drain@bff)" = exited ]
}
# upgrade_keeps_drain_unit COMMAND…: the command upgrades host 2, and neither stops the unit nor drains.
upgrade_keeps_drain_unit() {
    local before
    drain_unit_starts && before=$(on 2 systemctl show -P InvocationID glbpd-drain@bff) && "$@" &&
        drain_unit_is_idle && [ "$(on 2 systemctl show -P InvocationID glbpd-drain@bff)" = "$before" ] && ! is_left_drained
}
# By the agent's log, which outlives a removal.
is_left_drained() {
    on 2 journalctl --sync && on 2 journalctl -q -u glbpd -o cat | grep -oE 'command (un)?drain' | tail -n 1 | grep -x 'command drain'
}
# After a removal while the BFF runs.
drain_unit_is_stopped() {
    ! on 2 systemctl is-active glbpd-drain@bff && on 2 systemctl is-active bff && ! is_left_drained
}
# removal_clears_drain COMMAND…: it removes glbpd while the BFF is stopped. The signal only shortens the drain's wait.
# The agent may last have reported its gateway down, so the pool is whole again only after the next installation.
removal_clears_drain() {
    drain_unit_starts && on 2 systemctl stop --no-block bff && until_true 30 is_left_drained &&
        on 2 systemctl kill glbpd-drain@bff && on 2 systemctl stop bff && is_left_drained &&
        "$@" && ! is_left_drained
    local status=$?
    on 2 systemctl start bff && return $status
}
