# shellcheck shell=bash
# Reboots of bff-1 with other drop-ins than the setup's. Users send POSTs, which the client does not retry.
: "${dir:?}"
DROP_IN=/etc/systemd/system/bff.service.d/drain.conf

# Replaces the drop-in of bff-1 with the input.
install_drop_in() {
    on 1 tee $DROP_IN >/dev/null && on 1 systemctl daemon-reload
}

# with_drop_in COMMAND…: runs it while bff-1 has the input as its drop-in.
with_drop_in() {
    install_drop_in && "$@"
    local status=$?
    install_drop_in <"$dir/admin/drain.conf" && return $status
}

# Returns when the BFF has started, and undrained its gateway.
reboot_and_undrain() {
    local unit
    reboot_host || return 1
    for unit in bff nginx glbpd glbpd-forward glbpd-handover; do
        on 1 systemctl -q is-active $unit || { echo "$unit is not running"; return 1; }
    done
}

# reboot_with_drop_in SED_SCRIPT: the script edits the drop-in of docs/deploys.md.
reboot_with_drop_in() {
    [ -d "$dir/deploys" ] || split_blocks docs/deploys.md systemd "$dir/deploys"
    with_drop_in reboot_and_undrain < <(sed "$1" "$dir"/deploys/*.ini)
}

fault_drained_reboot() {
    reboot_with_drop_in ''
}

# The control: without the ordering, systemd stops nginx and the forwarder while the drain runs.
fault_unordered_reboot() {
    reboot_with_drop_in 's/^After=.*/After=glbpd.service/'
}
