# The manual as the packages copy it: no page is missing, and no link is dead.
phase=compute
packages=(nodejs)

run() {
    run_node_test tests/system/package/copy-manual.test.mjs
}
