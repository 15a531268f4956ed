# The names and configs of the last release, clusters mixed with it, and the state files of all releases.
root=yes
jobs=(tests/system/compat/*.test.mjs)
builds=("$preset")
packages=(nodejs iproute2 nftables procps curl git openssl libfaketime)
servers=(nginx)

prepare() {
    ! wants mixed || build_last_release
}

run() {
    GLBP_IN_MEMORY=1 GLBPD=build/$preset/bin/glbpd tests/system/cluster/run "$1"
}
