# shellcheck shell=sh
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

# problem_or_by_hand TEXT…: for a layout that the operator can change, or else set up without this command.
problem_or_by_hand() {
    problem "$*. To keep that layout, follow \"By hand\" in modes/setup.md"
}

unsupported_layout() {
    problem "$*. This command does not serve that layout: follow \"By hand\" in modes/setup.md"
}

stop_at_problems() {
    [ $problems = 0 ] || die "nothing was changed"
}

note() {
    printf 'note: %s\n' "$*"
}
