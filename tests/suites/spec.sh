# Each rule of the protocol.
phase=compute
mapfile -t jobs < <(programs "$preset" spec)
builds=("$preset")

run() {
    "build/$preset/bin/$1"
}
