# glbpctl apply and its recipes, with Knot, unbound, BIRD and a mock of a provider's API.
root=yes
builds=("$preset")
packages=(nodejs iproute2 nftables procps util-linux curl jq)
! wants '*' || servers=(knot knot-dnsutils unbound bird2)

run() {
    unset NODE_EXTRA_CA_CERTS # slows down every start of node
    GLBPD=build/$preset/bin/glbpd node --test-reporter=tap tests/system/entry/entry.test.mjs
}
