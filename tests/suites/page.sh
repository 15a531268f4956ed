# The Dockerfile without a container engine: its base images, and the stage that builds the demo page.
phase=compute
packages=(nodejs ca-certificates)

run() {
    run_node_test tests/system/compose/{bases,page}.test.mjs
}
