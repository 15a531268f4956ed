# shellcheck shell=bash
# shellcheck disable=SC2154  # select_architecture sets the variables
# Part of deploy/package: checks the programs in $bundle, before anything is packed.

OLDEST_GLIBC=2.34 # as docs/install.md states

# check_glibc PROGRAM
check_glibc() {
    local needed
    needed=$(LC_ALL=C readelf --version-info "$1" | sed -n 's/.*Name: GLIBC_\([0-9][0-9.]*\).*/\1/p' | sort -V | tail -n 1)
    printf '%s\n' "$needed" "$OLDEST_GLIBC" | sort -CV ||
        die "${1##*/} needs glibc $needed, but must work with $OLDEST_GLIBC; 'nm -D $1 | grep GLIBC_$needed' shows the cause"
}

# check_start PROGRAM: runs it with the bundle's own loader and libraries.
check_start() {
    local emulator=() output
    [ "$arch" = "$(dpkg --print-architecture)" ] || emulator=("qemu-$machine")
    output=$("${emulator[@]}" "$bundle/lib/$loader" --inhibit-rpath : --library-path "$bundle/lib" "$1" --version 2>&1) ||
        die "${1##*/} does not start with the bundled libraries: $output"
}

check_programs() {
    local program
    for program in "$bundle"/bin/{glbpctl,glbpd}; do
        check_glibc "$program"
        check_start "$program"
    done
}
