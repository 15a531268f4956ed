# The examples of the README, docs/tutorial.md, docs/https.md, docs/hosts.md, both pages of recipes and the runbook, on hosts in namespaces.
root=yes
jobs=(tests/system/recipes/*.test.mjs)
# These count the requests that fail in a browser while the site changes.
timed=(tests/system/recipes/{adoption,adoption-variants,both-halves,go-live,start-live}.test.mjs)
builds=(release)
packages=(nodejs iproute2 nftables procps util-linux passwd curl openssl jq node-js-yaml chromium libnss3-tools)
servers=(nginx)
! wants start-proxy || servers+=(caddy pebble)
! wants start-certbot || servers+=(certbot python3-certbot-nginx pebble)
! wants recipes go-live || servers+=(prometheus)
node_modules=(tests client client/example tests/system/setup)

prepare() {
    ! wants start-rollback both-halves || build_last_release
}

run() {
    run_node_test "$1"
}
