# A short simulation: the seeds that once found a bug, under the sanitizers.
lane=idle
cases=no
builds=(asan-ubsan)

run() {
    build/asan-ubsan/bin/glbp-sim --file tests/protocol/sim/seeds/seeds.txt --jobs "$(nproc)"
}
