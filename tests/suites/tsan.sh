# The unit tests of multithreaded code, under ThreadSanitizer.
phase=compute
units=(unit-{base,check,http,net,render,responder,snapshot,state})
mapfile -t jobs < <(in_parts "${units[@]}")
mapfile -t waiting < <(in_parts unit-{check,http})
builds=("tsan ${units[*]}")
packages=(ca-certificates iproute2 openssl)
servers=(prometheus) # for promtool

run() {
    run_libcheck tsan "$1"
}
