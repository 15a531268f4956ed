# shellcheck shell=bash
# Ends a command together with all that it started, after a signal or a timeout.

# tree_of PID: the process, its children, their children and so on. One pass over /proc leaves little time for new ones to appear.
tree_of() {
    grep -sH '^PPid:' /proc/[0-9]*/status | awk -F '[/\t]' -v root="$1" '
        function walk(pid, all, i) {
            print pid
            for (i = split(children[pid], all, " "); i > 0; i--) walk(all[i])
        }
        { children[$NF] = children[$NF] " " $3 }
        END { walk(root) }'
}

# namespaces_made_by PID…: the files of their named network namespaces. The fixtures name them gltPID-… and glbf-PID-….
namespaces_made_by() {
    local pid
    for pid in "$@"; do
        compgen -G "/run/netns/glt$pid-*"
        compgen -G "/run/netns/glbf-$pid-*"
    done
}

# processes_in FILE…: the processes in these network namespaces. It ignores the runner's own namespace, and the machine's.
processes_in() {
    local shared inodes
    shared=$(stat -Lc %i /proc/self/ns/net /proc/1/ns/net)
    inodes=$(stat -Lc %i "$@" | sort -u | grep -vxF "$shared")
    [[ -n $shared && -n $inodes ]] || return 0
    stat -Lc '%i %n' /proc/[0-9]*/ns/net | grep -E "^(${inodes//$'\n'/|}) " | cut -d / -f 3
}

# remove_namespaces FILE…: also kills their processes.
remove_namespaces() {
    local pids file
    mapfile -t pids < <(processes_in "$@")
    kill -KILL "${pids[@]}"
    for file in "$@"; do
        ip netns delete "${file##*/}"
    done
}

# end_tree PID: ends a process, its descendants, the daemons in their network namespaces, and the groups that any of them leads, as
# under `timeout` or `setsid`. They get 10 s to clean up. Then it removes the namespaces that they have left.
end_tree() {
    local tree files targets pid deadline=$((SECONDS + 10))
    mapfile -t tree < <(tree_of "$1")
    mapfile -t files < <(namespaces_made_by "${tree[@]}")
    for pid in "${tree[@]}"; do
        files+=("/proc/$pid/ns/net")
    done
    mapfile -t targets < <({ printf '%s\n' "${tree[@]}"; processes_in "${files[@]}"; } | awk '!seen[$0]++')
    targets+=("${targets[@]/#/-}")
    kill -TERM -- "${targets[@]}"
    while ((SECONDS < deadline)) && kill -0 -- "${targets[@]}"; do
        sleep 0.1
    done
    kill -KILL -- "${targets[@]}"
    mapfile -t files < <(namespaces_made_by "${tree[@]}")
    remove_namespaces "${files[@]}"
} 2>/dev/null

# interruptible COMMAND…: runs it in a process group of its own. A signal to this script ends all that it started.
interruptible() {
    local job status
    set -m
    "$@" </dev/null &
    job=$!
    set +m
    trap 'trap "" INT TERM HUP; end_tree "$job"; exit 130' INT TERM HUP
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
