# The Dockerfile's stage that builds the demo page, run without a container engine.
lane=right
packages=(nodejs npm ca-certificates)

run() {
    node --test --test-reporter=tap tests/system/compose/page.test.mjs
}
