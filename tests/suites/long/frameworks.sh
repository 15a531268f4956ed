# The client in a Nuxt app and in workerd, and the health routes of Nuxt, Next and Bun.
root=yes
jobs=(tests/system/frameworks/*.test.mjs)
builds=(release)
packages=(chromium dbus-x11 libnss3-tools iproute2 openssl)
node_modules=(client tests)

prepare() {
    tests/system/frameworks/install
}

run() {
    tests/system/frameworks/run --installed "$1"
}
