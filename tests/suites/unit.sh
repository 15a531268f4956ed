# Each module on its own.
phase=compute
mapfile -t units < <(programs "$preset" unit)
mapfile -t jobs < <(in_parts "${units[@]}")
mapfile -t waiting < <(in_parts unit-{check,daemon,http,net,state})
builds=("$preset")
packages=(ca-certificates iproute2 openssl)

run() {
    run_libcheck "$preset" "$1"
}
