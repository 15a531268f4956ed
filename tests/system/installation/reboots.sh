# shellcheck shell=bash
# Reboots of bff-1 with and without glbpd-drain@bff. Users send POSTs, which the client does not retry.

# without_drain_unit COMMAND…: runs it while no host has the unit.
without_drain_unit() {
    on_all systemctl -q disable --now glbpd-drain@bff && "$@"
    local status=$?
    on_all systemctl -q enable --now glbpd-drain@bff && return $status
}

# Returns when the gateway is back in rotation.
reboot_and_undrain() {
    local unit
    reboot_host && until_true 60 has_active 1 3 || return 1
    for unit in bff nginx glbpd glbpd-forward glbpd-handover; do
        on 1 systemctl -q is-active $unit || { echo "$unit is not running"; return 1; }
    done
}

fault_drained_reboot() {
    reboot_and_undrain
}

# The control: without the ordering, systemd stops nginx and the forwarder while the drain runs.
fault_unordered_reboot() {
    local copy=/etc/systemd/system/glbpd-drain@bff.service status
    on 1 sh -c "sed 's/^After=.*/After=%i.service glbpd.service/' /usr/local/lib/systemd/system/glbpd-drain@.service >$copy" &&
        on 1 systemctl daemon-reload && reboot_and_undrain
    status=$?
    on 1 rm $copy && on 1 systemctl daemon-reload && return $status
}
