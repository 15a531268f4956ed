# shellcheck shell=bash
# Installs dependencies from Debian and npm. Source this file from the repository root.
# NO_INSTALL=1 leaves system packages alone.

if [ "$(uname -s)" != Linux ]; then
    echo "$0 needs Linux; to run the demo here, use: docker compose up --build" >&2
    exit 1
elif [ "${BASH_VERSINFO[0]}" -lt 5 ]; then
    echo "bash $BASH_VERSION is too old: install bash 5.0 or newer, or run the demo with: docker compose up --build" >&2
    exit 1
fi

LIBRARY_PACKAGES=(
    libcurl4-openssl-dev libjansson-dev libldns-dev libmnl-dev libmsgpack-dev libssl-dev libuv1-dev
)
# Debian 12 has no llhttp library, but ships its C sources.
# shellcheck disable=SC2034  # used by the scripts that source this file
BUILD_PACKAGES=(build-essential ninja-build pkgconf "${LIBRARY_PACKAGES[@]}" 'libllhttp-dev|node-llhttp')

# require_version PROGRAM MINIMUM: fails with a message unless `PROGRAM --version` reports at least that.
require_version() {
    local path help='see docs/install.md#get-the-build-tools'
    path=$(command -v "$1") || { echo "$1 was not found: install $1 $2 or newer; $help" >&2; return 1; }
    [[ $("$1" --version) =~ [0-9]+(\.[0-9]+)+ ]] && printf '%s\n' "$2" "${BASH_REMATCH[0]}" | sort -CV && return
    echo "$1 ${BASH_REMATCH[0]:-} ($path) is too old: install $1 $2 or newer, and put it first in PATH; $help" >&2
    return 1
}

require_node() {
    require_version node 26
}

# CMake checks the compiler's version.
require_cmake() {
    require_version cmake 4.4
}

# configure_cmake ARGUMENT…: configures a build. CMake keeps the first compiler that it found, even one that was too old or
# is gone, and then ignores CC and PATH. So a build that cannot be configured from its cache starts afresh.
configure_cmake() {
    local output
    if output=$(cmake "$@" 2>&1); then
        echo "$output"
    else
        cmake --fresh "$@"
    fi
}

# as_root COMMAND…: uses sudo if necessary. Only with a terminal may that ask for a password.
as_root() {
    if [ "$(id -u)" -eq 0 ]; then
        "$@"
    elif [ -t 0 ]; then
        sudo "$@"
    else
        sudo -n "$@"
    fi
}

APT_GET=(env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=600 -o Acquire::Retries=3)

# Refreshes apt's package lists, once per run. One unreachable source need not stop an installation.
apt_update() {
    [ -n "${GLBP_APT_UPDATED:-}" ] || as_root "${APT_GET[@]}" update >/dev/null || true
    export GLBP_APT_UPDATED=1
}

# choose_packages PACKAGE…: replaces each A|B with A if apt has it, and otherwise with B.
choose_packages() {
    local package
    for package in "$@"; do
        if [[ $package == *\|* && $(apt-cache show "${package%|*}" 2>/dev/null) == Package:* ]]; then
            echo "${package%|*}"
        else
            echo "${package#*|}"
        fi
    done
}

# is_installed PACKAGE: true if this machine has what we need from that package.
is_installed() {
    case $1 in
    # Node usually comes from elsewhere. Debian's is enough for the tests' hosts, which only run the example BFF.
    nodejs) command -v node >/dev/null && return ;;
    # Only some versions of this package have the C files.
    node-llhttp) [[ $(dpkg-query --listfiles "$1" 2>/dev/null) == */usr/share/llhttp/llhttp.c* ]] || return 1 ;;
    esac
    [[ $(dpkg-query -W -f '<${db:Status-Status}>' "$1" 2>/dev/null) == *'<installed>'* ]]
}

# install_missing PACKAGE…: installs those that are missing; A|B means either. Fails if that would remove a package.
install_missing() {
    local package missing=()
    [ -z "${NO_INSTALL:-}" ] || return 0
    if ! command -v apt-get >/dev/null; then
        echo "apt-get not found; assuming that the equivalents of these Debian packages are installed: $*" >&2
        return 0
    fi
    for package in $(printf '%s\n' "$@" | sort -u); do
        is_installed "${package%|*}" || is_installed "${package#*|}" || missing+=("$package")
    done
    [ ${#missing[@]} -gt 0 ] || return 0
    echo "installing ${missing[*]}" >&2
    if ! as_root true 2>/dev/null; then
        echo "that needs root, and sudo is not available; as root, run:" >&2
        choose_packages "${missing[@]}" | xargs echo "    apt-get install --no-install-recommends" >&2
        return 1
    fi
    apt_update
    mapfile -t missing < <(choose_packages "${missing[@]}")
    as_root "${APT_GET[@]}" install -y --no-remove --no-install-recommends "${missing[@]}" >/dev/null
}

# install_node_modules DIR…: runs `npm ci` in each directory whose lock file is newer than its node_modules.
install_node_modules() {
    local directory
    require_node || return 1
    for directory in "$@"; do
        [ "$directory/node_modules/.package-lock.json" -nt "$directory/package-lock.json" ] ||
            (cd "$directory" && npm ci --no-audit --no-fund --loglevel=error >/dev/null) || return 1
    done
}
