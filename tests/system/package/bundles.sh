# shellcheck shell=bash
# The archive and the RPM under systemd, on host 2 after the Debian package was purged from it.
: "${dir:?}"

# bundle_installs COMMAND…: on a host without a trace of glbpd. The command also upgrades.
bundle_installs() {
    on 2 systemctl reset-failed
    on 2 userdel glbpd && on 2 userdel glbpd-apply && on 2 rm -rf /etc/glbpd /var/lib/glbpd && warns_of_taken_port on 2 "$@" &&
        awaits_configuration "$@" && awaits_key && give_key 2 && on 2 systemctl start glbpd && until_true 20 all_in_pool 2 &&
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
archive_only_writes_files() {
    local before
    before=$(agent_pid)
    on 2 /srv/unpacked/install --root / && [ "$(agent_pid)" = "$before" ] && on 2 readlink "/proc/$before/exe" | grep deleted
}
# The file gets the mark that bundle_removes expects.
bundle_forwards() {
    start_forwarder 2 && on 2 sed -i '1i // edited' /etc/glbpd/gateway.json
}
# bundle_removes COMMAND…
bundle_removes() {
    on 2 "$@" && ! on 2 systemctl is-active glbpd && on 2 grep -r edited /etc/glbpd && on 2 test -f /var/lib/glbpd/state &&
        ! on 2 find /opt /etc/systemd /usr/{.,local}/{bin,lib/systemd,share} -maxdepth 3 -name '*glbp*' | grep .
}
# names_disabled_units COMMAND…: a removal, while the runner and the forwarder are enabled.
names_disabled_units() {
    "$@" 2>&1 | tee "$dir/removal" && grep -q 'enable --now glbpd-apply@route' "$dir/removal" &&
        grep -q 'enable --now glbpd-forward' "$dir/removal" && ! grep 'enable --now glbpd-notify' "$dir/removal"
}

# systemd does not search that prefix for units.
archive_takes_any_prefix() {
    starts_if_configured /srv/unpacked/install --prefix /srv/tools/ && on 2 /srv/tools/bin/glbpctl version &&
        bundle_upgrades /srv/unpacked/install && removal_clears_drain bundle_removes /opt/glbpd/install --remove &&
        ! on 2 find /srv/tools ! -type d | grep . &&
        starts_if_configured /srv/unpacked/install && bundle_removes /opt/glbpd/install --remove
}
# The Debian package is removed, the archive takes over its files, and then the package is purged.
archive_survives_purge() {
    on 2 "${APT[@]}" -o Dpkg::Options::=--force-confold install /opt/old.deb && on 2 "${APT[@]}" remove glbpd &&
        starts_if_configured /srv/unpacked/install && ! on 2 "${APT[@]}" install /opt/old.deb &&
        on 2 cp /etc/glbpd/gateway.json /srv && on 2 "${APT[@]}" purge glbpd &&
        on 2 test -f /var/lib/glbpd/state && on 2 systemctl is-enabled glbpd && ! on 2 systemctl restart glbpd &&
        on 2 mv /srv/gateway.json /etc/glbpd && bundle_removes /opt/glbpd/install --remove
}

# Like Debian 13's jemalloc, preload.so works with the host's libraries, but needs a symbol version that a bundled one lacks.
make_preloaded_library() {
    local libraries=$dir/preload
    mkdir "$libraries" && echo 'NEWER { global: newer; };' >"$libraries/versions" &&
        gcc -shared -fPIC -x c - -o "$libraries/libjansson.so.4" \
            -Wl,-soname,libjansson.so.4,--version-script="$libraries/versions" <<<'void newer(void) {}' &&
        gcc -shared -fPIC -x c - -x none "$libraries/libjansson.so.4" -o "$libraries/preload.so" \
            -Wl,-rpath,/srv/preload <<<'void newer(void); void call(void) { newer(); }' &&
        tar -c -C "$dir" preload | on 2 tar -x -C /srv
}
# names_preloaded_library COMMAND…
names_preloaded_library() {
    on 2 sh -c 'echo /srv/preload/preload.so >/etc/ld.so.preload; "$@"; rm /etc/ld.so.preload' sh "$@" 2>&1 | tee "$dir/output"
    grep -q "ld.so.preload loads /srv/preload/preload.so" "$dir/output" && ! grep architecture "$dir/output"
}
archive_names_preloaded_library() {
    names_preloaded_library /srv/unpacked/install && ! on 2 find /opt -name 'glbpd*' | grep .
}

# check_archive FILE
check_archive() {
    on 2 mkdir /srv/unpacked && on 2 tar -xz -C /srv/unpacked --strip-components 1 <"$1"
    [ -d "$dir/preload" ] || make_preloaded_library
    check "the archive names a preloaded library that breaks it" archive_names_preloaded_library
    check "the archive installs, waits to be started, and joins the pool" bundle_installs /srv/unpacked/install
    check "the archive has the nginx files" ships_nginx_files /usr/local
    check "the archive's unit does not start without its file" needs_its_file
    check "the archive stops before an upgrade that would break the agent" \
        refuses_upgrade /opt/glbpd/bin/glbpctl /srv/unpacked/install
    check "the archive upgrades" bundle_upgrades /srv/unpacked/install
    check_pending_edits "the archive" /srv/unpacked/install
    check "the archive touches no service with --root /" archive_only_writes_files
    check "the archive's runner starts" runner_starts /usr/local/share/glbpd/recipes
    check "the archive's handover starts" handover_starts
    check "the archive's upgrade restarts the runner and the handover, and drains nothing" \
        upgrade_keeps_drain_unit upgrade_restarts_handover runner_upgrades /srv/unpacked/install
    check "the archive's forwarder starts" bundle_forwards
    check "the archive is removed, and the host leaves the ring" leaves_ring names_disabled_units bundle_removes /opt/glbpd/install --remove
    check "the archive's removal stops the runner" runner_is_stopped
    check "the archive's removal stops the handover" handover_is_stopped
    check "the archive's removal stops the drain unit, without a drain" drain_unit_is_stopped
    check "the archive starts a configured agent, with any prefix, and clears the drain of a stopped BFF" archive_takes_any_prefix
    check "a purge of the Debian package leaves the archive enabled, and never without its key" archive_survives_purge
}

# check_rpm FILE: with --nodeps, because rpm does not know Debian's packages. old.rpm is an earlier build of the same version.
check_rpm() {
    local upgrade=(rpm --upgrade --nodeps /srv/new.rpm) install=(rpm --upgrade --replacepkgs --nodeps /srv/old.rpm)
    on 2 tee /srv/new.rpm <"$1" >/dev/null
    on 2 tee /srv/old.rpm <"${GLBP_OLDER_RPM:?}" >/dev/null
    [ -d "$dir/preload" ] || make_preloaded_library
    check "the RPM installs, waits to be started, and joins the pool" bundle_installs "${install[@]}"
    check "the RPM has the nginx files" ships_nginx_files /usr
    check "the RPM's unit does not start without its file" needs_its_file
    check "the RPM stops before an upgrade that would break the agent" refuses_upgrade /opt/glbpd/bin/glbpctl "${upgrade[@]}"
    check "a rebuilt RPM is an upgrade" bundle_upgrades "${upgrade[@]}"
    check_pending_edits "the RPM" rpm --reinstall --nodeps /srv/new.rpm
    check "the RPM's runner starts" runner_starts /usr/share/glbpd/recipes
    check "the RPM's handover starts" handover_starts
    check "the RPM's upgrade restarts the runner and the handover, and drains nothing" \
        upgrade_keeps_drain_unit upgrade_restarts_handover runner_upgrades rpm --reinstall --nodeps /srv/new.rpm
    check "the RPM's forwarder starts" bundle_forwards
    check "the RPM is removed, and the host leaves the ring" leaves_ring names_disabled_units bundle_removes rpm --erase glbpd
    check "the RPM's removal stops the runner" runner_is_stopped
    check "the RPM's removal stops the handover" handover_is_stopped
    check "the RPM's removal stops the drain unit, without a drain" drain_unit_is_stopped
    check "the RPM names a preloaded library that breaks it" names_preloaded_library "${install[@]}"
    on 2 rpm --erase glbpd >/dev/null 2>&1
    on 2 mv /etc/glbpd/gateway.json{.rpmsave,}
    check "the RPM starts an agent that is already configured" starts_if_configured "${install[@]}"
    check "the RPM's removal clears the drain of a stopped BFF" removal_clears_drain on 2 rpm --erase glbpd
}
