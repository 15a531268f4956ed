# Builds and tests in a Debian 13 root, then installs the package on three hosts that boot from it.
lane=right
root=yes
packages=(debootstrap debian-archive-keyring nodejs node-js-yaml iproute2 jq)
servers=(prometheus systemd-container)

prepare() {
    tests/system/debian13/enter tests/system/debian13/inside build
}

run() {
    local status=0
    tests/system/debian13/enter tests/system/debian13/inside test "${TEST_ONLY:-}" >"$logs/debian13-inside.log" 2>&1 &
    run_script tests/system/package/run build/debian13/build/package/glbpd_*.deb build/debian13 || status=1
    wait $! || status=1
    cat "$logs/debian13-inside.log"
    return $status
}
