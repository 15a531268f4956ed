# The client in a Nuxt app and in workerd, and the health routes of Nuxt and Next.
root=yes
builds=(release)
packages=(chromium dbus-x11 libnss3-tools iproute2 openssl)
node_modules=(client tests)

run() {
    tests/system/frameworks/run
}
