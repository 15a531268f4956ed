# Three minutes of simulated faults, from seeds that no run has tried.
phase=compute
cases=no
packages=("${BUILD_PACKAGES[@]}" check)

run() {
    tests/protocol/sim/run --budget 3m
}
