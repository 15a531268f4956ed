# How tests/run itself selects tests, and counts and reports results; --help of every script; a benchmark's report.
phase=compute
jobs=(tests/system/runner/*.test.mjs tests/bench/overload/report.test.mjs)
! wants wordings || builds=(release)
packages=(libc6-dev pkgconf check)
! wants namespaces || packages+=(iproute2 nftables procps)
! wants resume || packages+=(git)
node_modules=(client tests)

run() {
    run_node_test "$1"
}
