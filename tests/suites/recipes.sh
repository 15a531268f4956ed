# The examples of the README, docs/recipes.md and the runbook, on hosts in namespaces.
lane=left
root=yes
builds=(release)
packages=(nodejs iproute2 nftables procps util-linux passwd curl openssl jq node-js-yaml)
servers=(nginx prometheus)
node_modules=(tests client client/example)

run() {
    node --test --test-reporter=tap tests/system/recipes/*.test.mjs
}
