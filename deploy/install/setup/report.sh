# shellcheck shell=sh disable=SC2154  # the other parts set the variables
# Part of glbpd-setup: reports errors, problems and notes.

problems=0

die() {
    printf 'glbpd-setup: %s\n' "$*" >&2
    exit 1
}

# The checks continue after a problem, so that one run lists them all.
problem() {
    printf 'problem: %s\n' "$*" >&2
    problems=$((problems + 1))
}

by_hand() {
    if $client; then echo 'follow "The files by hand" in variants.md'; else echo 'follow "By hand" in modes/setup.md'; fi
}

# problem_or_by_hand TEXT…: for a layout that the operator can change, or else set up without this command.
problem_or_by_hand() {
    problem "$*. To keep that layout, $(by_hand)"
}

unsupported_layout() {
    problem "$*. This command does not serve that layout: $(by_hand)"
}

die_without_room() {
    die "/run is full, and this command keeps its temporary files there: free some space, or run mount -o remount,size=SIZE /run"
}

stop_at_problems() {
    [ $problems = 0 ] || die "nothing was changed"
}

note() {
    printf 'note: %s\n' "$*"
}

warning() {
    printf 'warning: %s\n' "$*" >&2
}
