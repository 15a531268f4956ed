# Each rule of the protocol.
lane=first
builds=(asan-ubsan)

run() {
    mapfile -t list < <(programs asan-ubsan spec)
    run_programs asan-ubsan "${list[@]}"
}
