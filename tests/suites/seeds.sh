# A short simulation: the seeds that once found a bug, under the sanitizers.
phase=compute
cases=no
builds=("$preset")

run() {
    "build/$preset/bin/glbp-sim" --file tests/protocol/sim/seeds/seeds.txt --jobs "$(nproc)"
}
