# The example app in Chromium while gateways and agents fail.
root=yes
timed=(all)
jobs=(cases compare tests/system/browser/{incidents,status-page,timeline}.test.mjs)
builds=(release)
packages=(chromium dbus-x11 fonts-dejavu-core iproute2 nftables openssl curl)
node_modules=(tests client client/example)

prepare() {
    check "the types of client/example" npm --prefix client/example run types
    ! wants cases || deploy/lib/build-page.sh build/browser/page
}

run() {
    case $1 in
    cases) PAGE=build/browser/page tests/system/browser/run ;;
    compare) run_script tests/system/browser/compare ;;
    *) run_node_test "$1" ;;
    esac
}
