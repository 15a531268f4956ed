# glbpd-setup on hosts in namespaces: its checks, second runs, mistakes after it, and healthy clusters as controls.
root=yes
jobs=(tests/system/mistakes/*.test.mjs)
builds=(release)
packages=(nodejs iproute2 nftables procps util-linux curl openssl)
servers=(nginx)
node_modules=(tests)

run() {
    unset NODE_EXTRA_CA_CERTS # slows down every start of node
    run_node_test "$1"
}
