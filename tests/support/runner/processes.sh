# shellcheck shell=bash
# Ends a command together with all that it started, after a signal or a timeout.

# descendants PID: its children, their children and so on.
descendants() {
    local child
    grep -lsE "^PPid:\s+$1\$" /proc/[0-9]*/status | cut -d / -f 3 | while read -r child; do
        echo "$child"
        descendants "$child"
    done
}

# end_tree PID: ends a process, its descendants, and the groups that any of them leads, as under `timeout` or `setsid`.
# They get 10 s to clean up.
end_tree() {
    local targets deadline=$((SECONDS + 10))
    mapfile -t targets < <(echo "$1"; descendants "$1")
    targets+=("${targets[@]/#/-}")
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
    trap 'end_tree "$job"; exit 130' INT TERM HUP
    wait "$job"
    status=$?
    trap - INT TERM HUP
    return $status
}

# watchdog SECONDS PID: reports a failed test and ends the process with all that it started, unless standard input closes in time.
watchdog() {
    read -rt "$1"
    if (($? > 128)); then
        echo "not ok - timed out after $1 s"
        trap '' TERM # finish the cleanup even if the run is interrupted
        end_tree "$2"
    fi
}

# with_timeout SECONDS COMMAND…: reports a command that takes longer as a failed test, and ends all that it started.
with_timeout() {
    local command pipe watchdog status
    "${@:2}" &
    command=$!
    # Closing this pipe stops the watchdog. A signal is not reliable: if it arrives as `read -t` begins, bash acts on it
    # only after the timeout.
    exec {pipe}> >(watchdog "$1" "$command")
    watchdog=$!

    wait "$command"
    status=$?
    exec {pipe}>&-
    wait "$watchdog"
    return $status
}
