# Removes each rule from the code, and checks that a test fails.
phase=compute
timeout_s=7200
packages=("${BUILD_PACKAGES[@]}" check nodejs)

# Only a mutant that the other tests have missed reaches the simulator, so its budget can be small.
run() {
    tests/protocol/mutants/run --budget 120 --jobs "$(nproc)" --only "${TEST_ONLY:-}" |
        sed -uE 's/^SURVIVED /not ok - /; s/^([0-9]+) killed, ([0-9]+) survived$/\1 passed, \2 failed/'
}
