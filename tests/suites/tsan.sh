# The unit tests of multithreaded code, under ThreadSanitizer.
lane=left
packages=("${BUILD_PACKAGES[@]}" ca-certificates check iproute2 openssl)
servers=(prometheus) # for promtool
threaded=(unit-{base,check,http,net,render,responder,snapshot,state})

prepare() {
    build tsan "${threaded[@]}"
}

run() {
    run_programs tsan "${threaded[@]}"
}
