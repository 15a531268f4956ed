# Virtual addresses: forwarders in network namespaces, under faults and deploys.
root=yes
builds=(asan-ubsan)
packages=(nodejs iproute2 nftables procps util-linux curl openssl iputils-arping ndisc6 conntrack)

run() {
    local status=0
    GLBPD=build/asan-ubsan/bin/glbpd tests/system/forward/run || status=1
    check "the tour of deploy/demo --addresses" deploy/lib/demo-addresses.sh build/asan-ubsan/bin || status=1
    return $status
}
