# Every parser: replays its corpus, then fuzzes it for 4 s.
phase=compute
builds=("$preset" 'fuzz fuzz')
packages=(clang-22 libclang-rt-22-dev llvm-22 nodejs)

run() {
    local status=0
    tests/fuzz/run --replay "build/$preset" || status=1
    tests/fuzz/run --seconds 4 || status=1
    return $status
}
