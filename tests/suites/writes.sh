# A page that sends POSTs in Chromium while a BFF fails behind nginx, and the handover service.
root=yes
timed=(all)
jobs=(tests/system/writes/*.test.mjs)
builds=(release)
packages=(chromium iproute2 nftables procps util-linux curl openssl)
servers=(nginx)
node_modules=(tests client)

run() {
    unset NODE_EXTRA_CA_CERTS # slows down every start of node
    run_node_test "$1"
}
