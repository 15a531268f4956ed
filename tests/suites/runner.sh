# How tests/run itself counts and reports results.
lane=idle
packages=(nodejs)

run() {
    node --test --test-reporter=tap tests/system/runner/*.test.mjs
}
