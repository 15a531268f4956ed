# How tests/run itself selects tests, and counts and reports results; --help of every script.
lane=right
packages=(gcc libc6-dev pkgconf check)
node_modules=(client tests)

run() {
    node --test --test-reporter=tap tests/system/runner/*.test.mjs
}
