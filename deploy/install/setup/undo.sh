# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: makes changes, and reverses them if the run fails.

undo='' # shell commands, the latest change first

# on_failure COMMAND: call it before the change, so that a signal cannot come between the two.
on_failure() {
    undo="$1; $undo"
}

keep_changes() {
    undo=''
}

undo_changes() {
    [ -n "$undo" ] || return 0
    set +e
    trap '' HUP INT TERM PIPE
    eval "$undo" >/dev/null 2>&1
    echo "glbpd-setup: the changes of this run were undone" >&2
}

# create FILE OWNER MODE COMMAND…: writes the command's output. The file appears whole or not at all.
create() {
    file=$1 owner=$2 mode=$3
    shift 3
    "$@" >"$work/new"
    if [ -e "$file" ]; then
        cp -a "$file" "$work/old-${file##*/}"
        on_failure "cp -a $work/old-${file##*/} $file"
    fi
    on_failure "rm -f $file $file.new"
    install -D -o "$owner" -m "$mode" "$work/new" "$file.new"
    sync "$file.new"
    mv "$file.new" "$file"
    echo "wrote $file"
}

# start UNIT
start() {
    ! systemctl --quiet is-active "$1" || return 0
    on_failure "systemctl stop $1; systemctl reset-failed $1"
    since=$(date +%s)
    if ! systemctl start "$1" 2>"$work/error" 9>&-; then
        journalctl --sync 2>/dev/null || true
        journalctl --quiet --output cat --unit "$1" --since "@$since" 2>/dev/null | awk '!seen[$0]++' | grep . >&2 || cat "$work/error" >&2
        die "$1 did not start"
    fi
    echo "started $1"
}
