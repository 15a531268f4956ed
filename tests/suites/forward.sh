# Virtual addresses: forwarders in network namespaces, under faults and deploys.
root=yes
builds=(asan-ubsan release)
packages=(nodejs iproute2 nftables procps util-linux curl openssl libfaketime iputils-arping ndisc6 conntrack)
servers=(nginx haproxy)

# Two cases mix in the programs of 0.3.0 and 0.5.0.
prepare() {
    local release
    for release in aa2fd497 ccc7eaba; do
        ! git cat-file -e $release 2>/dev/null || tests/system/compat/build-release $release || return 1
    done
}

run() {
    local status=0
    GLBPD=build/asan-ubsan/bin/glbpd tests/system/forward/run || status=1
    check "the tour of deploy/demo --addresses" deploy/lib/demo-addresses.sh build/asan-ubsan/bin || status=1
    return $status
}
