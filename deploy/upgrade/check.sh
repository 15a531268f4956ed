# shellcheck shell=sh
# The check that the archive, the Debian package and the RPM run before an upgrade replaces any file.
# rpm expands macros in this text, so it must not contain a percent sign.

# check_upgrade INSTALLED_GLBPCTL NEW_GLBPCTL…: fails if the new agent would not start with the current configuration.
# Both versions of check-config take the service's user and /etc/default/glbpd.
check_upgrade() (
    config=/etc/glbpd/gateway.json installed=$1
    shift
    if [ ! -e $config ]; then
        echo "glbpd: not upgraded: $config is missing, and the service does not start without it." >&2
        echo "glbpd: Restore the file, or write {} into it to use the defaults, which have no key." >&2
        return 1
    elif ! "$@" --version >/dev/null; then
        echo "glbpd: $config was not checked: the new version needs libraries that are not installed yet" >&2
    elif errors=$("$@" check-config $config 2>&1); then
        return 0
    elif "$installed" check-config $config >/dev/null 2>&1; then
        cat >&2 <<END
$errors
glbpd: not upgraded: the new version refuses $config, which the installed version accepts.
glbpd: Correct the file and upgrade again.
END
        return 1
    else
        # The upgrade makes nothing worse. The unit may also set variables that this check does not see.
        cat >&2 <<END
$errors
glbpd: neither version accepts $config; the upgrade continues
END
    fi
)
