# The tests of the manual's nginx blocks once more, and glbpd-setup, with the newest nginx of conda-forge instead of Debian's.
root=yes
jobs=(
    tests/system/setup/{nginx,existing-site,upstream,health-port,unsent-header,unsent-retry,unsent-start}.test.mjs
    tests/system/recipes/{start-check,start-nginx,recipes}.test.mjs
    tests/system/cluster/{tools,cache,certificates}.test.mjs
    tests/system/mistakes/newest/client-features.test.mjs
    one-domain
)
builds=(release client)
packages=(chromium dbus-x11 libnss3-tools iproute2 nftables procps util-linux passwd curl openssl jq git node-js-yaml)
servers=(nginx)
! wants tools || servers+=(haproxy)
! wants recipes || servers+=(prometheus)
node_modules=(tests client client/example tests/system/setup)

prepare() {
    tests/support/conda --newest nginx || return
    # The suite `apps` installs the same projects.
    if wants one-domain && [[ " ${suites[*]} " != *" apps "* ]]; then
        tests/system/apps/install
    fi
}

# run_cases PATTERN COMMAND…: for a file of which only these cases use a block. The pattern of --only takes precedence.
run_cases() {
    [ -n "${TEST_ONLY:-}" ] || select_tests "$1"
    tests/support/with-newest-nginx "${@:2}"
}

run() {
    local node_test=(node --test --test-reporter=tap "$1")
    case $1 in
    one-domain) run_cases 'one domain' tests/system/apps/run --installed tests/system/apps/recipes.test.mjs ;;
    */cluster/tools.*) run_cases 'behind HAProxy or nginx' tests/system/cluster/run "$1" ;;
    */cluster/certificates.*) run_cases 'a handshake that fails' tests/system/cluster/run "$1" ;;
    */cluster/*) tests/support/with-newest-nginx tests/system/cluster/run "$1" ;;
    */recipes/recipes.*) run_cases nginx "${node_test[@]}" ;;
    */recipes/* | */mistakes/*) tests/support/with-newest-nginx "${node_test[@]}" ;;
    */setup/*) tests/support/with-newest-nginx tests/support/browser/isolate "${node_test[@]}" ;;
    esac
}
