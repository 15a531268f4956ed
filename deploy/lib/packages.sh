# shellcheck shell=bash
# Installs dependencies from Debian and npm. Source this file from the repository root.
# NO_INSTALL=1 leaves system packages alone.

# shellcheck disable=SC2034  # used by the scripts that source this file
BUILD_PACKAGES=(
    build-essential cmake ninja-build pkgconf libcurl4-openssl-dev libgnutls28-dev libjansson-dev libldns-dev
    libmicrohttpd-dev libmnl-dev libmsgpack-dev libssl-dev libuv1-dev
)
# Debian 12 has no llhttp library, but ships its C sources.
if grep -qsE '^(12|bookworm)' /etc/debian_version; then
    BUILD_PACKAGES+=(node-llhttp)
else
    BUILD_PACKAGES+=(libllhttp-dev)
fi

apt_get() {
    DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=600 -o Acquire::Retries=3 "$@"
}

# Refreshes apt's package lists, once per run. One unreachable source need not stop an installation.
apt_update() {
    [ -n "${GLBP_APT_UPDATED:-}" ] || [ "$(id -u)" -ne 0 ] || apt_get update >/dev/null || true
    export GLBP_APT_UPDATED=1
}

# install_missing PACKAGE…: installs those that are missing. Fails if that would remove a package.
install_missing() {
    local package missing=()
    [ -z "${NO_INSTALL:-}" ] || return 0
    if ! command -v apt-get >/dev/null; then
        echo "apt-get not found; assuming that the equivalents of these Debian packages are installed: $*" >&2
        return 0
    fi
    for package in $(printf '%s\n' "$@" | sort -u); do
        # Node often comes from elsewhere, and Debian's npm conflicts with those builds.
        case $package in nodejs | npm) command -v "${package%js}" >/dev/null && continue ;; esac
        dpkg-query -W -f '${db:Status-Status}\n' "$package" 2>/dev/null | grep -x installed >/dev/null ||
            missing+=("$package")
    done
    [ ${#missing[@]} -gt 0 ] || return 0
    if [ "$(id -u)" -ne 0 ]; then
        echo "packages are missing; run: sudo apt-get install --no-install-recommends ${missing[*]}" >&2
        return 1
    fi
    echo "installing ${missing[*]}" >&2
    apt_update
    apt_get install -y --no-remove --no-install-recommends "${missing[@]}" >/dev/null
}

install_npm() {
    install_missing npm
}

# The client's tools need Node 20.19. If the system's is older, installs one under build/ and puts it first in PATH.
use_modern_node() {
    node -e 'const [a, b] = process.versions.node.split(".").map(Number);
        process.exit(a > 20 || (a === 20 && b >= 19) ? 0 : 1)' && return
    local modern=$PWD/build/node20/node_modules/.bin
    [ -x "$modern/node" ] ||
        npm install --prefix build/node20 --no-save --no-audit --no-fund --fetch-retries 1 node@20 >/dev/null ||
        return 1
    PATH=$modern:$PATH
}

# install_node_modules DIR…: runs `npm ci` in each directory whose lock file is newer than its node_modules.
install_node_modules() {
    local directory
    install_npm && use_modern_node || return 1
    for directory in "$@"; do
        [ "$directory/node_modules/.package-lock.json" -nt "$directory/package-lock.json" ] ||
            (cd "$directory" && npm ci --no-audit --no-fund --loglevel=error >/dev/null) || return 1
    done
}
