# shellcheck shell=bash
# shellcheck disable=SC2016  # single quotes hold text for a host's shell
# An instance of glbpd-apply@.service on host 2, through an upgrade and a removal.

runner_pid() {
    on 2 systemctl show -P MainPID glbpd-apply@route
}
entry_is_right() {
    on 2 glbpctl status | grep "Entry route is right"
}
# runner_starts RECIPES_DIRECTORY: its program runs as the runner's user, and reaches the agent.
runner_starts() {
    local recipe
    for recipe in deploy/install/recipes/*; do
        on 2 test -x "$1/${recipe##*/}" || return 1
    done
    on 2 install -m 755 /dev/stdin /srv/route <<<$'#!/bin/sh\n[ "$(id -un)" = glbpd-apply ] && echo in' &&
        on 2 tee /etc/glbpd/apply-route.conf <<<'APPLY="default --self /srv/route"' &&
        on 2 systemd-analyze verify glbpd-apply@route.service && on 2 systemctl enable --now glbpd-apply@route &&
        until_true 30 entry_is_right && return
    on 2 journalctl -n 20 -u glbpd-apply@route
    return 1
}
# runner_upgrades COMMAND…: the upgrade restarts it, and creates its user if that is missing.
runner_upgrades() {
    local before
    before=$(runner_pid)
    on 2 sed -i '/^glbpd-apply:/d' /etc/{passwd,group,shadow,gshadow} && on 2 "$@" && [ "$(runner_pid)" != "$before" ] &&
        until_true 30 entry_is_right
}
# After a removal. The operator's file stays.
runner_is_stopped() {
    [ "$(runner_pid)" = 0 ] && on 2 test ! -e /run/glbpd-apply-route && on 2 rm /etc/glbpd/apply-route.conf
}
# runner_returns COMMAND…: it installs the Debian package after a removal, which has left the runner enabled.
runner_returns() {
    on 2 tee /etc/glbpd/apply-route.conf <<<'APPLY="default --self /srv/route"' && on 2 "$@" && until_true 30 entry_is_right
    local status=$?
    removes && runner_is_stopped && return $status
}
