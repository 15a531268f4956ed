# The datagram parsers, fuzzed for 90 s.
phase=compute
builds=('fuzz fuzz')
packages=(clang-22 libclang-rt-22-dev llvm-22 nodejs)

run() {
    JOBS=3 tests/fuzz/run --seconds 90 hello slice relay
}
