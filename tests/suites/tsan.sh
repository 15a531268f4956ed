# The unit tests of multithreaded code, under ThreadSanitizer.
phase=compute
jobs=(unit-{base,check,http,net,render,responder,snapshot,state})
waiting=(unit-{check,http})
builds=("tsan ${jobs[*]}")
packages=(ca-certificates iproute2 openssl)
servers=(prometheus) # for promtool

run() {
    "build/tsan/bin/$1"
}
