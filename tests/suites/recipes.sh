# The examples of the README, docs/start.md, docs/recipes.md and the runbook, on hosts in namespaces.
lane=left
root=yes
builds=(release)
packages=(nodejs iproute2 nftables procps util-linux passwd curl openssl jq node-js-yaml chromium libnss3-tools)
servers=(nginx prometheus)
node_modules=(tests client client/example tests/system/setup)

run() {
    node --test --test-reporter=tap tests/system/recipes/*.test.mjs
}
