# Each module on its own, under AddressSanitizer and UBSan.
lane=first
builds=(asan-ubsan)
packages=(ca-certificates iproute2 openssl)

run() {
    mapfile -t list < <(programs asan-ubsan unit)
    run_programs asan-ubsan "${list[@]}"
}
