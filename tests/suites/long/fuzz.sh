# The datagram parsers, fuzzed for 90 s.
lane=idle
packages=("${BUILD_PACKAGES[@]}" check clang libclang-rt-dev llvm nodejs)

run() {
    JOBS=3 tests/fuzz/run --seconds 90 hello slice relay
}
