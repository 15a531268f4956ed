# The slow cases for virtual addresses: pauses of a link, long hangs, crowds of clients, and setups without ports.
# shellcheck source=tests/suites/forward.sh
. tests/suites/forward.sh
jobs=("${case_files[@]}")
empty_jobs=yes # not every file has a slow case
builds=(release)
packages+=(git chromium wrk)
node_modules=(tests)

# One case mixes in the programs of the last release.
prepare() {
    build_last_release
}

run() {
    GLBP_CASES=$1 tests/system/forward/run --slow "${TEST_ONLY:-[slow]}"
}
