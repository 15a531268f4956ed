# The npm package as apps install and use it: axios versions, build tools, and the recipes in Chromium.
root=yes
jobs=(tests/system/apps/*.test.mjs)
! wants socket-io socket-libraries vueuse || builds=(release)
packages=(chromium dbus-x11 libnss3-tools iproute2 nftables openssl git)
servers=(nginx)
node_modules=(tests)

prepare() {
    ! is_selected tests/system/frameworks/run || echo "# skipped: Nuxt, Next and workerd are large: run tests/run long/frameworks"
    tests/system/apps/install
}

run() {
    tests/system/apps/run --installed "$1"
}
