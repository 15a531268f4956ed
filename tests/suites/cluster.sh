# Real agents in network namespaces, and the third-party servers that read them.
root=yes
jobs=(tests/system/cluster/*.test.mjs)
mapfile -t timed < <(grep -lwE 'within\(t|missLimit' "${jobs[@]}")
builds=("$preset" client release)
packages=(iproute2 iputils-ping nftables procps curl openssl libfaketime dnsmasq-base bind9-dnsutils node-js-yaml)
servers=(nginx haproxy prometheus) # the last also gives the unit tests promtool
node_modules=(client tests)
! wants 'tools*' unbound || servers+=(caddy unbound)

prepare() {
    ! wants 'tools*' || tests/support/conda traefik=3.7 consul=1.7
}

run() {
    GLBP_IN_MEMORY=1 GLBPD=build/$preset/bin/glbpd tests/system/cluster/run "$1"
}
