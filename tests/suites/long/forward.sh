# The slow cases for virtual addresses: pauses of a link, long hangs, crowds of clients, and setups without ports.
# shellcheck source=tests/suites/forward.sh
. tests/suites/forward.sh
builds=(release)
packages+=(git libmicrohttpd-dev libgnutls28-dev) # to build 0.2.0
packages+=(chromium wrk)
node_modules=(tests)

# Some cases mix in the programs of earlier releases.
prepare() {
    local release
    for release in de962f2 aa2fd497 ccc7eaba c1f49d09; do
        tests/system/compat/build-release $release || return 1
    done
}

run() {
    tests/system/forward/run --slow "${TEST_ONLY:-[slow]}"
}
