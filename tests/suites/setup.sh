# The nginx files of the setup in many existing sites, with Chromium, and glbp-client/node in its frameworks.
root=yes
jobs=(tests/system/setup/*.test.mjs)
builds=(release)
packages=(chromium curl dbus-x11 libnss3-tools iproute2 openssl)
php=8.4
! grep -q '^12' /etc/debian_version || php=8.2
servers=(nginx)
! wants fastcgi || servers+=("php$php-fpm")
node_modules=(tests client client/example tests/system/setup)
if wants health-crowd health-database; then
    postgresql=17
    ! grep -q '^12' /etc/debian_version || postgresql=15
    servers+=("postgresql-$postgresql")
    node_modules+=(deploy/orders)
fi

run() {
    tests/support/browser/isolate node --test --test-reporter=tap "$1"
}
