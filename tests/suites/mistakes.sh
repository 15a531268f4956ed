# glbpd-setup on hosts in namespaces: its checks, second runs, mistakes after it, and healthy clusters as controls.
lane=left
root=yes
builds=(release)
packages=(nodejs iproute2 nftables procps util-linux curl openssl git)
servers=(nginx)
node_modules=(tests)

prepare() {
    ! git cat-file -e 6423773b 2>/dev/null || tests/system/compat/build-release 6423773b
}

run() {
    unset NODE_EXTRA_CA_CERTS # slows down every start of node
    node --test --test-reporter=tap tests/system/mistakes/*.test.mjs
}
