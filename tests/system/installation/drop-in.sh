# shellcheck shell=bash
# Reboots of bff-1 with and without glbpd-drain@bff, and the drop-ins of earlier releases. Users send POSTs, which the client does not retry.
: "${dir:?}"
DROP_IN=/etc/systemd/system/bff.service.d/drain.conf

# without_drain_unit COMMAND…: runs it while no host has the unit.
without_drain_unit() {
    on_all systemctl -q disable --now glbpd-drain@bff && "$@"
    local status=$?
    on_all systemctl -q enable --now glbpd-drain@bff && return $status
}

# block_of_release COMMIT PAGE SECTION
block_of_release() {
    # lint/manual: the page of a release does not change.
    git show "$1:$2" >"$dir/old-page" && node tests/support/code-blocks.mjs "$dir/old-page" --section "$3"
}

# install_drop_in COMMIT: that release's, on bff-1.
install_drop_in() {
    block_of_release "$1" docs/deploys.md systemd | on 1 install -Dm 644 /dev/stdin $DROP_IN && on 1 systemctl daemon-reload
}

# run_upgrade_step COMMAND…: runs on bff-1 the block that the command prints.
run_upgrade_step() {
    local step
    step=$("$@") && on 1 sh -ec "$step"
}

replace_drop_in() {
    run_upgrade_step node tests/support/code-blocks.mjs docs/upgrades/older.md --containing 'enable --now glbpd-drain@bff' &&
        on 1 systemctl -q is-active glbpd-drain@bff &&
        ! on 1 systemctl show bff | grep glbpctl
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
