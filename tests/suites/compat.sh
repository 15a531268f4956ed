# Earlier releases: their public names, configs and state files, and a cluster mixed with 97ecadd.
root=yes
builds=(asan-ubsan)
packages=(iproute2 nftables procps curl git libfaketime)

prepare() {
    if git cat-file -e 97ecadd 2>/dev/null; then tests/system/compat/build-release 97ecadd; fi
}

run() {
    GLBPD=build/asan-ubsan/bin/glbpd tests/system/cluster/run tests/system/compat/*.test.mjs
}
