# The slow cases for virtual addresses: pauses of a link, long hangs, crowds of clients, and setups without ports.
# shellcheck source=tests/suites/forward.sh
. tests/suites/forward.sh
jobs=("${case_files[@]}")
empty_jobs=yes # not every file has a slow case
builds=(release)
packages+=(git libmicrohttpd-dev libgnutls28-dev) # to build 0.2.0
packages+=(chromium wrk)
node_modules=(tests)

# Some cases mix in the programs of earlier releases.
prepare() {
    build_releases 0.2.0 0.3.0 0.5.0 0.8.0
}

run() {
    GLBP_CASES=$1 tests/system/forward/run --slow "${TEST_ONLY:-[slow]}"
}
