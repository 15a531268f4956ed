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
    eval "$undo" >/dev/null 2>&1 9>&-
    echo "glbpd-setup: the changes of this run were undone" >&2
}

# quoted TEXT: as one word of a command for on_failure.
quoted() {
    printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")"
}

# create FILE OWNER MODE COMMAND…: writes the command's output. The file appears whole or not at all.
# One that exists keeps its owner and mode, and a link stays a link.
create() {
    shown=$1 file=$(readlink -m "$1") backup=$work/old-${1##*/} owner=$2 mode=$3
    shift 3
    "$@" >"$work/new"
    if [ -e "$file" ]; then
        [ -e "$backup" ] || cp -a "$file" "$backup"
        on_failure "cp -a $backup $(quoted "$file.new") && mv $(quoted "$file.new") $(quoted "$file")"
        cp -a "$file" "$file.new"
        cat "$work/new" >"$file.new"
    else
        on_failure "rm -f $(quoted "$file") $(quoted "$file.new")"
        install -D -o "$owner" -m "$mode" "$work/new" "$file.new"
    fi
    sync "$file.new"
    mv "$file.new" "$file"
    echo "wrote $shown"
}

# launch start|restart UNIT
launch() {
    since=$(date +%s)
    if ! systemctl "$1" "$2" 2>"$work/error" 9>&-; then
        journalctl --sync 2>/dev/null || true
        journalctl --quiet --output cat --unit "$2" --since "@$since" 2>/dev/null | awk '!seen[$0]++' | grep . >&2 || cat "$work/error" >&2
        die "$2 did not start"
    fi
    echo "${1}ed $2"
}

# start UNIT
start() {
    ! systemctl --quiet is-active "$1" || return 0
    on_failure "systemctl stop $1; systemctl reset-failed $1"
    launch start "$1"
}
