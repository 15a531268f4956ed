# The unit tests of multithreaded code, under ThreadSanitizer.
packages=("${BUILD_PACKAGES[@]}" ca-certificates check iproute2 openssl)
threaded=(unit-http unit-io unit-log unit-state)

prepare() {
    build tsan "${threaded[@]}"
}

run() {
    run_programs tsan "${threaded[@]}"
}
