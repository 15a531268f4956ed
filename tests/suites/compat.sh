# Earlier releases: their public names, configs and state files, and mixed clusters.
root=yes
jobs=(tests/system/compat/*.test.mjs)
builds=("$preset")
packages=(nodejs iproute2 nftables procps curl git openssl libfaketime)
servers=(nginx)

# In order. mixed-last.test.mjs runs the last, and the other files that need programs run those before it.
earlier=(97ecadd de962f2 aa2fd497 a322fe27 ccc7eaba 58983889 30775f16 c1f49d09 6423773b 7336aee9 36e73321)
last=5816c11d
releases=()
! wants mixed-last || releases+=("$last")
if wants certificates http mixed-{early,middle,recent}; then
    releases+=("${earlier[@]}")
    packages+=(libmicrohttpd-dev libgnutls28-dev) # to build the releases up to 0.2.0
fi

prepare() {
    build_releases "${releases[@]}"
}

run() {
    GLBP_IN_MEMORY=1 GLBPD=build/$preset/bin/glbpd tests/system/cluster/run "$1"
}
