# The Debian package on three systemd hosts: install, upgrade, remove and purge.
root=yes
packages=("${BUILD_PACKAGES[@]}" debhelper lintian nodejs node-js-yaml iproute2)
servers=(prometheus systemd-container)

prepare() {
    deploy/package
}

run() {
    tests/system/package/run
}
