# The example app in Chromium while gateways and agents fail.
root=yes
builds=(release)
packages=(chromium dbus-x11 fonts-dejavu-core iproute2 nftables openssl curl)
node_modules=(tests client client/example)

run() {
    local status=0
    tests/system/browser/run || status=1
    tests/system/browser/compare || status=1
    node --test --test-reporter=tap tests/system/browser/incidents.test.mjs || status=1
    (cd client/example && npm run types) || status=1
    return $status
}
