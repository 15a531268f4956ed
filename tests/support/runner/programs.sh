# shellcheck shell=bash
# Functions for suites: build CMake targets, run test programs and count results.
: "${logs:?}"
# shellcheck source=tests/support/runner/only.sh
. tests/support/runner/only.sh
# shellcheck source=tests/support/releases.sh
. tests/support/releases.sh

# build PRESET [TARGET…]: prints only errors. Suites may share a preset, so builds of it take turns.
build() (
    local preset=$1 log=$logs/build-$1.log
    shift
    exec 9>"$log.lock" && flock 9
    configure_cmake --preset "$preset" -DGLBP_TESTS=ON -DGLBP_WERROR=ON >"$log" 2>&1 &&
        cmake --build --preset "$preset" ${1:+--target "$@"} -- -k 0 >>"$log" 2>&1 && return
    grep -E -B 2 -A 12 'error:|FAILED|Error' "$log" | head -80
    echo "not ok - build $preset: see $log"
    return 1
)

# build_client: writes client/dist, and prints only errors.
build_client() {
    npm --prefix client run build >"$logs/build-client.log" 2>&1 && return
    head -80 "$logs/build-client.log"
    echo "not ok - build client: see $logs/build-client.log"
    return 1
}

# check NAME COMMAND…: counts the command as one test.
check() {
    is_selected "$1" || return 0
    if "${@:2}"; then
        printf 'ok - %s\n1 passed, 0 failed\n' "$1"
    else
        printf '# select with: %s\nnot ok - %s\n0 passed, 1 failed\n' "$1" "$1"
    fi
}

# Builds the last release. Without the Git history, its tests report a skip.
build_last_release() {
    local release
    release=$(list_releases | tail -n 1)
    ! has_release "$release" || tests/system/compat/build-release "$release"
}

# programs PRESET PREFIX: the names of the build's programs PREFIX-*. There are none until it is configured.
programs() {
    ninja -C "build/$1" -t targets all 2>/dev/null | sed -nE "s#^bin/($2-[a-z0-9_-]+): .*#\1#p" | sort -u
}

# in_parts PROGRAM…: the jobs for these libcheck programs. Two of them wait for minutes, so their tests are shared among several jobs.
in_parts() {
    local program
    for program in "$@"; do
        case $program in
        unit-check) printf '%s\n' "$program".{1..4}of4 ;;
        unit-http) printf '%s\n' "$program".{1..2}of2 ;;
        *) echo "$program" ;;
        esac
    done
}

# run_libcheck PRESET JOB: the job is a program, or one of its parts.
run_libcheck() {
    [[ $2 != *.* ]] || local -x TEST_PART=${2#*.}
    "build/$1/bin/${2%.*}"
}

# run_node_test FILE…
run_node_test() {
    node --test --test-reporter=tap "$@"
}
