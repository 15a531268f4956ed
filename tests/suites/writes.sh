# A page that sends POSTs in Chromium while a BFF crashes or stalls behind nginx.
root=yes
builds=(release)
packages=(chromium iproute2 nftables procps util-linux curl openssl)
servers=(nginx)
node_modules=(tests client)

run() {
    node --test --test-reporter=tap tests/system/writes/*.test.mjs
}
