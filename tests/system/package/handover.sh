# shellcheck shell=bash
# shellcheck disable=SC2016  # single quotes hold text for a host's shell
# glbpd-handover.service on host 2, through an upgrade and a removal. The suite `installation` gives it an nginx to reload.

handover_pid() {
    on 2 systemctl show -P MainPID glbpd-handover
}
handover_is_connected() {
    on 2 glbpctl status --json | grep -E '"handover": ?\{'
}
# It is off until it is enabled. It then runs with the options of its file.
handover_starts() {
    ! on 2 systemctl is-enabled glbpd-handover && [ "$(handover_pid)" = 0 ] && ! handover_is_connected &&
        on 2 tee /etc/glbpd/handover.conf <<<'HANDOVER="--pid-file /srv/nginx.pid"' &&
        on 2 systemctl enable --now glbpd-handover && until_true 30 handover_is_connected &&
        until_true 30 on 2 sh -c 'glbpctl status 2>&1 | grep /srv/nginx.pid' && return
    on 2 journalctl -n 20 -u glbpd-handover
    return 1
}
# Bit 5 is CAP_KILL. Its user is neither root nor one that owns a secret.
handover_is_confined() {
    on 2 bash -c 'cd "/proc/$(systemctl show -P MainPID glbpd-handover)" && [ "$(grep -cE "^Cap(Eff|Bnd):.0+20$" status)" = 2 ] &&
        ! grep -E "^Uid:.(0|$(id -u glbpd)|$(id -u glbpd-apply))\s" status' &&
        on 2 systemd-analyze verify glbpd-handover.service &&
        on 2 systemd-analyze security --offline=true --threshold=15 glbpd-handover.service
}
# upgrade_restarts_handover COMMAND…: the command upgrades host 2.
upgrade_restarts_handover() {
    local before
    before=$(handover_pid)
    "$@" && [ "$(handover_pid)" != "$before" ] && until_true 30 handover_is_connected
}
# After a removal. The operator's file stays.
handover_is_stopped() {
    [ "$(handover_pid)" = 0 ] && on 2 rm /etc/glbpd/handover.conf
}
