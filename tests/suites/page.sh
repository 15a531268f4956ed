# The Dockerfile's stage that builds the demo page, run without a container engine.
phase=compute
packages=(nodejs ca-certificates)

run() {
    run_node_test tests/system/compose/page.test.mjs
}
