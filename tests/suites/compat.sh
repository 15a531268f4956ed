# Earlier releases: their public names, configs and state files, and mixed clusters.
lane=right
root=yes
builds=(asan-ubsan)
packages=(nodejs iproute2 nftables procps curl git openssl libfaketime)
packages+=(libmicrohttpd-dev libgnutls28-dev) # to build the releases up to 0.2.0
servers=(nginx)

prepare() {
    local release
    for release in 97ecadd de962f2 aa2fd497 a322fe27 ccc7eaba 58983889 30775f16 c1f49d09 6423773b 7336aee9; do
        ! git cat-file -e $release 2>/dev/null || tests/system/compat/build-release $release || return 1
    done
}

run() {
    GLBP_IN_MEMORY=1 GLBPD=build/asan-ubsan/bin/glbpd tests/system/cluster/run tests/system/compat/*.test.mjs
}
