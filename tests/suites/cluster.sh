# Real agents in network namespaces, and the third-party servers that read them.
root=yes
builds=(asan-ubsan client release)
packages=(iproute2 nftables procps curl openssl libfaketime dnsmasq-base bind9-dnsutils node-js-yaml)
servers=(nginx caddy haproxy prometheus unbound)
node_modules=(client tests)

prepare() {
    tests/support/conda traefik=3.7 consul=1.7
}

run() {
    GLBP_IN_MEMORY=1 GLBPD=build/asan-ubsan/bin/glbpd tests/system/cluster/run
}
