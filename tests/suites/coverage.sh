# Coverage gates: the lines of proto/ and agent/ that the other suites ran.
lane=last
packages=(gcovr)

run() {
    tests/coverage lines build/asan-ubsan
}
