# Earlier releases: their public names, configs and state files, and mixed clusters.
root=yes
jobs=(tests/system/compat/*.test.mjs)
builds=("$preset")
packages=(nodejs iproute2 nftables procps curl git openssl libfaketime)
servers=(nginx)

# mixed-last.test.mjs runs the last release, and the other files that need programs run those before it.
# The first release does not interoperate with later ones, so it is never built.
mapfile -t earlier < <(list_releases | sed '1d;$d')
last=$(list_releases | tail -n 1)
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
