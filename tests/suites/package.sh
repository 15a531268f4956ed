# The Debian package on three systemd hosts: install, upgrade, remove and purge.
root=yes
packages=("${BUILD_PACKAGES[@]}" debhelper lintian nodejs iproute2)
servers=(prometheus systemd-container)

prepare() {
    deploy/package || return 1
    check "lintian finds nothing" \
        lintian --allow-root --pedantic --fail-on pedantic,info,warning,error build/package/glbpd_*.deb
}

run() {
    tests/system/package/run build/package/glbpd_*.deb
}
