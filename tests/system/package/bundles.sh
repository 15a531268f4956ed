# shellcheck shell=bash
# The archive and the RPM under systemd, on host 2 after the Debian package was purged from it.

agent_pid() {
    on 2 systemctl show -P MainPID glbpd
}
# bundle_installs COMMAND…
bundle_installs() {
    on 2 userdel glbpd && on 2 rm -rf /etc/glbpd /var/lib/glbpd && on 2 "$@" && until_true 20 all_in_pool 2 &&
        on 2 systemctl is-enabled glbpd && forwarder_is_off && on 2 systemctl reload glbpd &&
        [ "$(on 2 stat -c %U "/proc/$(agent_pid)")" = glbpd ] && on 2 glbpctl version &&
        ! on 2 grep -E ' /(usr/)?lib.*\.so' "/proc/$(agent_pid)/maps"
}
# bundle_upgrades COMMAND…
bundle_upgrades() {
    local before
    before=$(agent_pid)
    on 2 sed -i '1i // edited' /etc/glbpd/gateway.json && on 2 "$@" && [ "$(agent_pid)" != "$before" ] &&
        until_true 20 all_in_pool 2 && on 2 grep edited /etc/glbpd/gateway.json
}
# bundle_removes COMMAND…
bundle_removes() {
    on 2 "$@" && ! on 2 systemctl is-active glbpd && on 2 grep -r edited /etc/glbpd && on 2 test -f /var/lib/glbpd/state &&
        ! on 2 find /opt /etc/systemd /usr/{.,local}/{bin,lib/systemd,share} -maxdepth 3 -name '*glbp*' | grep .
}

# check_archive FILE
check_archive() {
    on 2 mkdir /srv/unpacked && on 2 tar -xz -C /srv/unpacked --strip-components 1 <"$1"
    check "the archive installs and joins the pool" bundle_installs /srv/unpacked/install
    check "the archive upgrades" bundle_upgrades /srv/unpacked/install
    check "the archive is removed" bundle_removes /opt/glbpd/install --remove
}

# check_rpm FILE: with --nodeps, because rpm does not know Debian's packages.
check_rpm() {
    on 2 tee /srv/new.rpm <"$1" >/dev/null
    check "the RPM installs and joins the pool" bundle_installs rpm --install --nodeps /srv/new.rpm
    check "the RPM upgrades" bundle_upgrades rpm --reinstall --nodeps /srv/new.rpm
    check "the RPM is removed" bundle_removes rpm --erase glbpd
}
