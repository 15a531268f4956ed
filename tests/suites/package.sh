# The Debian package, archive and RPM on systemd hosts, and the archive and the image's files in empty roots.
root=yes
builds=(release)
packages=(debhelper lintian rpm debian-archive-keyring ca-certificates nodejs iproute2 nftables libfaketime gpg gpg-agent)
node_modules=(client)
servers=(prometheus systemd-container)

prepare() {
    deploy/package rpm && mv build/package/glbpd-*."$(uname -m)".rpm build/package/older-rpm &&
        deploy/package deb archive rpm npm symbols sbom || return 1
    check "lintian finds nothing" \
        lintian --allow-root --pedantic --fail-on pedantic,info,warning,error build/package/glbpd_*.deb
}

run() {
    local status=0
    GLBP_ARCHIVE=$(ls build/package/glbpd-*-linux-"$(dpkg --print-architecture)".tar.gz) &&
        GLBP_RPM=$(ls build/package/glbpd-*."$(uname -m)".rpm) || return 1
    export GLBP_ARCHIVE GLBP_RPM GLBP_OLDER_RPM=build/package/older-rpm
    tests/system/cluster/run tests/system/package/{archive,release}.test.mjs >"$logs/package-archive.log" &
    tests/system/package/run build/package/glbpd_*.deb || status=1
    wait $! || status=1
    cat "$logs/package-archive.log"
    return $status
}
