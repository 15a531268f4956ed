#!/bin/bash
# Builds the example app, client/example, into DIR.
#
#   build-page.sh [--placeholder] DIR
#
#   --placeholder    if the npm registry does not respond, writes a page that says so, and succeeds
#
# It needs Node 26, npm and its registry.
# A failure leaves DIR unchanged. The last line on stderr names the current step, or the reason for the failure.
set -uo pipefail
placeholder=no
if [ "${1:-}" = --placeholder ]; then
    placeholder=yes
    shift
fi
out=$(realpath -m "${1:?build-page.sh [--placeholder] DIR}")
cd "$(dirname "$0")/../.." || exit 1
# shellcheck source=deploy/lib/packages.sh
. deploy/lib/packages.sh

quietly() {
    local log
    log=$("$@" 2>&1) || {
        printf '%s\n' "$log" | tail -40
        return 1
    } >&2
}

# With an empty cache, because npm falls back on its cache. Not every mirror answers `npm ping`.
registry_responds() (
    cache=$(mktemp -d)
    trap 'rm -rf "$cache"' EXIT
    npm view @vitejs/plugin-vue name --cache "$cache" --fetch-retries 0 --fetch-timeout 10000 >/dev/null 2>&1
)

# download_failed MESSAGE: exits. Only the registry's silence is excused; a wrong lock file is our own error.
download_failed() {
    if registry_responds; then
        echo "$1, though the npm registry responds" >&2
        exit 1
    fi
    echo "$1: the npm registry did not respond" >&2
    [ $placeholder = yes ] && mkdir -p "$out" || exit 1
    echo '<!doctype html><title>glbpd</title><p>This page was not built: the npm registry did not respond.' >"$out/index.html"
    exit
}

require_node || exit 1
command -v npm >/dev/null || { echo "npm is not installed" >&2; exit 1; }
mkdir -p build
exec 9>build/page.lock && flock 9
cd client/example || exit 1
# npm writes that file last: what is older than the lock file is not whole, or of another one.
if [ ! node_modules/.package-lock.json -nt package-lock.json ]; then
    echo "installing the page's packages from the npm registry" >&2
    quietly timeout --foreground 300 npm ci --no-audit --no-fund --fetch-retries 1 --fetch-timeout 30000 ||
        download_failed "npm ci failed in client/example"
fi
echo "building the page" >&2
quietly timeout --foreground 120 npm run build -- --outDir "$out" --emptyOutDir ||
    { echo "vite build failed in client/example" >&2; exit 1; }
