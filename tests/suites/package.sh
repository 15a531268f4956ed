# A whole release: its packages on systemd hosts, and the archive and the image's files in empty roots.
root=yes
jobs=(hosts tests/system/package/{archive,manual,programs,release}.test.mjs)
builds=(release)
packages=(debhelper lintian rpm debian-archive-keyring ca-certificates nodejs iproute2 nftables libfaketime gpg gpg-agent
    node-js-yaml jq)
packages+=(clang-22 qemu-user binutils-{aarch64,x86-64}-linux-gnu) # for the other architecture
packages+=(systemd) # for the /etc/machine-id that systemd-nspawn needs
node_modules=(client)
servers=(prometheus systemd-container)

# The first build provides an RPM to upgrade from and the list of libraries. The release reuses its object files.
prepare() {
    local sources
    deploy/package --arch amd64 --arch arm64 rpm && mv build/package/glbpd-*."$(uname -m)".rpm build/package/older-rpm &&
        sources=$(tests/system/package/source-repository build/source-repository build/package/*/bundle/licenses/libraries.tsv) &&
        DEBIAN_SOURCES=$sources deploy/package release || return 1
    check "lintian finds nothing" \
        lintian --allow-root --pedantic --fail-on pedantic,info,warning,error build/package/release/glbpd_*.deb
}

run() {
    local release=build/package/release
    GLBP_ARCHIVE=$(ls $release/glbpd-*-linux-"$(dpkg --print-architecture)".tar.gz) &&
        GLBP_RPM=$(ls $release/glbpd-*."$(uname -m)".rpm) || return 1
    export GLBP_ARCHIVE GLBP_RPM GLBP_OLDER_RPM=build/package/older-rpm
    if [ "$1" = hosts ]; then
        run_script tests/system/package/run $release/glbpd_*.deb
    else
        tests/system/cluster/run "$1"
    fi
}
