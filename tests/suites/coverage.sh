# Coverage gates: the lines of proto/ and agent/ that the other suites ran.
phase=last
cases=no
packages=(gcovr)

run() {
    tests/coverage lines build/asan-coverage
}
