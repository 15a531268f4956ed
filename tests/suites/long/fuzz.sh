# The datagram parsers, fuzzed for 90 s.
phase=compute
builds=('fuzz fuzz')
packages=(clang libclang-rt-dev llvm nodejs)

run() {
    JOBS=3 tests/fuzz/run --seconds 90 hello slice relay
}
