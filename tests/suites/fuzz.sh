# Every parser: replays its corpus, then fuzzes it for 4 s.
phase=compute
builds=("$preset" 'fuzz fuzz')
packages=(clang libclang-rt-dev llvm nodejs)

run() {
    local status=0
    tests/fuzz/run --replay "build/$preset" || status=1
    tests/fuzz/run --seconds 4 || status=1
    return $status
}
