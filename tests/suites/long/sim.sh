# Three minutes of simulated faults, from seeds that no run has tried.
lane=idle
cases=no
packages=("${BUILD_PACKAGES[@]}" check)

run() {
    tests/protocol/sim/run --budget 3m
}
