# shellcheck shell=bash
# Loads the suites of tests/suites, provides what they require, and schedules them.
# tests/README.md describes the format of a suite.
: "${logs:?}"

# load_suite SUITE: defines its variables and functions. Call it in a subshell.
# shellcheck disable=SC2034  # read by name in `declared`
load_suite() {
    lane=serial root=no cases=yes packages=() servers=() node_modules=() builds=()
    # shellcheck source=/dev/null
    . "tests/suites/$1.sh"
}

lacks_root() {
    [ "$root" = yes ] && [ "$(id -u)" -ne 0 ]
}

has_cases() (
    load_suite "$1"
    [ "$cases" = yes ]
)

# declared ARRAY SUITE…: the union of that array over the suites that can run.
declared() {
    local elements="$1[@]" suite
    for suite in "${@:2}"; do
        (load_suite "$suite"; lacks_root || printf '%s\n' "${!elements:-}")
    done | sort -u | grep .
}

install_requirements() {
    local list presets
    mapfile -t list < <(declared packages "$@")
    presets=$(declared builds "$@" | grep -vx client)
    [ -z "$presets" ] || list+=("${BUILD_PACKAGES[@]}" check)
    [ -z "$(declared node_modules "$@")" ] || list+=(nodejs npm ca-certificates)
    [[ " ${list[*]} " != *" nodejs "* ]] || list+=(node-markdown-it) # for tests/support/markdown.mjs
    install_missing "${list[@]}" || return 1
    [[ " ${list[*]} " != *" nodejs "* ]] || require_node || return 1
    [ -z "$presets" ] || require_version cmake 3.25 || return 1
    mapfile -t list < <(declared servers "$@")
    [ ${#list[@]} -eq 0 ] || tests/support/unpack "${list[@]}" || return 1
    mapfile -t list < <(declared node_modules "$@")
    [ ${#list[@]} -eq 0 ] || install_node_modules "${list[@]}"
}

build_requirements() {
    local preset
    for preset in $(declared builds "$@"); do
        case $preset in
        client) build_client ;;
        release) build release glbpd glbpctl ;;
        *) build "$preset" ;;
        esac || return 1
        [ "$preset" = client ] || find "build/$preset" -name '*.gcda' -delete
    done
}

# prepare_suite SUITE: runs its `prepare` once. A second caller waits for the first and gets its status.
prepare_suite() (
    load_suite "$1"
    declare -F prepare >/dev/null && ! lacks_root || return 0
    exec 8>"$logs/$1.lock" && flock 8
    if [ ! -e "$logs/$1.prepared" ]; then
        (prepare) >>"$logs/$1.log" 2>&1 </dev/null 8>&-
        echo $? >"$logs/$1.prepared"
    fi
    return "$(<"$logs/$1.prepared")"
)

run_suite() {
    local started=$SECONDS
    prepare_suite "$1" && (
        load_suite "$1"
        if lacks_root; then echo "# skipped: the whole suite needs root"; else run; fi
    ) >>"$logs/$1.log" 2>&1 </dev/null
    report "$1" $? $((SECONDS - started))
}

# each FUNCTION SUITE…
each() {
    local suite
    for suite in "${@:2}"; do
        "$1" "$suite"
    done
}

schedule() {
    local suite first=() serial=() prepared=() left=() right=() idle=() last=()
    for suite in "$@"; do
        rm -f "$logs/$suite".{log,counts,notes,prepared}
        case $(load_suite "$suite"; echo "$lane $(declare -F prepare)") in
        first\ *) first+=("$suite") ;;
        idle\ *) idle+=("$suite") ;;
        left\ *) left+=("$suite") ;;
        right\ *) right+=("$suite") ;;
        last\ *) last+=("$suite") ;;
        serial\ prepare) prepared+=("$suite") ;;
        serial\ *) serial+=("$suite") ;;
        *) echo "tests/suites/$suite.sh: lane must be first, serial, left, right, idle or last" >"$logs/$suite.log" ;;
        esac
    done
    # Suites that mostly wait can overlap the idle lane, but only once they are prepared.
    local to_prepare=("${prepared[@]}" "${left[@]}" "${right[@]}")
    # shellcheck disable=SC2154  # skips.sh sets skip_lists
    setsid --wait bash tests/support/runner/spare.sh "$logs" "${to_prepare[*]}" "${idle[*]}" "${skip_lists[@]}" &
    (
        for suite in "${first[@]}"; do
            run_suite "$suite" &
        done
        wait
    )
    each run_suite "${serial[@]}" "${prepared[@]}"
    each run_suite "${left[@]}" &
    each run_suite "${right[@]}"
    wait
    each run_suite "${last[@]}"
}

# descendants PID: its children, their children and so on.
descendants() {
    local child
    grep -lsE "^PPid:\s+$1\$" /proc/[0-9]*/status | cut -d / -f 3 | while read -r child; do
        echo "$child"
        descendants "$child"
    done
}

# end_job PID: ends a process group, its descendants, and the groups that those lead, as under `timeout` or `setsid`.
# They get 10 s to clean up.
end_job() {
    local targets deadline=$((SECONDS + 10))
    mapfile -t targets < <(descendants "$1")
    targets+=("${targets[@]/#/-}" "-$1")
    kill -TERM -- "${targets[@]}"
    while ((SECONDS < deadline)) && kill -0 -- "${targets[@]}"; do
        sleep 0.1
    done
    kill -KILL -- "${targets[@]}"
} 2>/dev/null

# interruptible COMMAND…: runs it in a process group of its own. A signal to this script ends all that it started.
interruptible() {
    local job status
    set -m
    "$@" </dev/null &
    job=$!
    set +m
    trap 'end_job "$job"; exit 130' INT TERM HUP
    wait "$job"
    status=$?
    trap - INT TERM HUP
    return $status
}
