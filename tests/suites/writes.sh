# A page that sends POSTs in Chromium while a BFF fails behind nginx, and the handover service.
root=yes
builds=(release)
packages=(chromium iproute2 nftables procps util-linux curl openssl)
servers=(nginx)
node_modules=(tests client)

# Two cases mix in a host of 0.9.0.
prepare() {
    ! git cat-file -e 6423773b 2>/dev/null || tests/system/compat/build-release 6423773b
}

run() {
    unset NODE_EXTRA_CA_CERTS # slows down every start of node
    node --test --test-concurrency=1 --test-reporter=tap tests/system/writes/*.test.mjs
}
