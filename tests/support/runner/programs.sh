# shellcheck shell=bash
# Functions for suites: build CMake targets, run test programs and count results.
: "${logs:?}"
# shellcheck source=tests/support/runner/only.sh
. tests/support/runner/only.sh

# build PRESET [TARGET…]: prints only errors. Suites may share a preset, so builds of it take turns.
build() (
    local preset=$1 log=$logs/build-$1.log
    shift
    exec 9>"$log.lock" && flock 9
    cmake --preset "$preset" -DGLBP_TESTS=ON -DGLBP_WERROR=ON >"$log" 2>&1 &&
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
        printf 'not ok - %s\n0 passed, 1 failed\n' "$1"
    fi
}

# programs PRESET PREFIX: the names of the build's programs PREFIX-*.
programs() {
    ninja -C "build/$1" -t targets all | sed -nE "s#^bin/($2-[a-z0-9_-]+): .*#\1#p" | sort -u
}

# run_program PRESET NAME: runs one libcheck program. A missing or crashed program is a failed test.
run_program() {
    local log=$logs/$2.$1.log status
    echo "# $2" >"$log"
    timeout --foreground 1200 "build/$1/bin/$2" >>"$log" 2>&1
    status=$?
    [ $status -eq 0 ] || grep -qE '^[0-9]+%: Checks: .*(Failures|Errors): [1-9]' "$log" ||
        TEST_ONLY='' check "$2 exited with status $status" false >>"$log"
}

# run_programs PRESET NAME…: runs them in parallel, since they mostly wait, and prints their logs in order.
run_programs() (
    local preset=$1 program
    shift
    for program in "$@"; do
        run_program "$preset" "$program" &
    done
    wait
    for program in "$@"; do
        cat "$logs/$program.$preset.log"
    done
)
