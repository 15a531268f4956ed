# Each module on its own.
phase=compute
mapfile -t jobs < <(programs "$preset" unit)
waiting=(unit-{check,daemon,http,net,state})
builds=("$preset")
packages=(ca-certificates iproute2 openssl)

run() {
    "build/$preset/bin/$1"
}
