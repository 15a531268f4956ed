# Builds and tests in a Debian 13 root, then installs the package on three hosts that boot from it.
root=yes
jobs=(inside hosts)
packages=(debootstrap debian-archive-keyring nodejs node-js-yaml iproute2 jq)
packages+=(systemd) # for the /etc/machine-id that systemd-nspawn needs
servers=(prometheus systemd-container)

prepare() {
    tests/system/debian13/enter tests/system/debian13/inside build
}

run() {
    case $1 in
    inside) tests/system/debian13/enter tests/system/debian13/inside test "${TEST_ONLY:-}" ;;
    hosts) run_script tests/system/package/run build/debian13/build/package/glbpd_*.deb build/debian13 ;;
    esac
}
