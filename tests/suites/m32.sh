# proto/ in a 32-bit build, compared with the 64-bit build.
phase=compute
cases=no
targets=(glbp-sim fuzz-{hello,slice,resign,relay,group})
builds=("release ${targets[*]}")
packages=(clang-22 gcc-multilib qemu-user nodejs)

run() {
    tests/protocol/m32/run build/release
}
