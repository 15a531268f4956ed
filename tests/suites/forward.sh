# Virtual addresses: forwarders in network namespaces, under faults and deploys.
root=yes
timed=(all)
# Every other module of the folder is a job, which fails unless forward.test.mjs has its cases.
mapfile -t case_files < <(basename -a tests/system/forward/*.mjs | grep -vxF -e forward.test.mjs -e status-page.mjs -e steps.mjs)
jobs=("${case_files[@]}" demo)
builds=("$preset" release)
packages=(nodejs iproute2 nftables procps util-linux curl openssl libfaketime iputils-arping ndisc6 conntrack)
servers=(nginx haproxy)

run() {
    if [ "$1" = demo ]; then
        check "the tour of deploy/demo --addresses" deploy/lib/demo-addresses.sh "build/$preset/bin"
    else
        GLBP_CASES=$1 GLBPD=build/$preset/bin/glbpd tests/system/forward/run
    fi
}
