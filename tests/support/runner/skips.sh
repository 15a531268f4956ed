# shellcheck shell=bash
# `--allowed-skips FILE`: any skip that is not in such a file is a failure. tests/README.md describes the format.
: "${logs:?}"

UNLISTED_SKIP='failed, because this skip is not allowed: '
skip_lists=() skip_patterns=()

# allow_skips FILE: adds its entries. Fails with a message unless each has a comment above it.
allow_skips() {
    local line number=0 has_reason=no
    skip_lists+=("$1")
    while read -r line || [ -n "$line" ]; do
        number=$((number + 1))
        case $has_reason:$line in
        *:) has_reason=no ;;
        *:\#*) has_reason=yes ;;
        yes:*) skip_patterns+=("$line") ;;
        *)
            echo "$1:$number: this skip has no reason: give it in a comment directly above" >&2
            return 1
            ;;
        esac
    done <"$1"
}

# is_allowed_skip TEXT: in a pattern, only * is special, because test names contain brackets and question marks.
is_allowed_skip() {
    local pattern
    [ ${#skip_lists[@]} -gt 0 ] || return 0
    for pattern in "${skip_patterns[@]}"; do
        # shellcheck disable=SC2001,SC2053  # escapes each character, and compares with a pattern
        [[ $1 != $(sed 's/[^[:alnum:]*]/\\&/g' <<<"$pattern") ]] || return 0
    done
    return 1
}

# fail_unlisted_skips: copies the notes of a job, and turns those skips into failures.
fail_unlisted_skips() {
    local note
    while IFS= read -r note; do
        [[ $note != 'skipped: '* ]] || is_allowed_skip "${note#skipped: }" || note=$UNLISTED_SKIP${note#skipped: }
        printf '%s\n' "$note"
    done
}

# explain_unlisted_skips: reads notes, and says what to do if they have any.
explain_unlisted_skips() {
    ! grep -aq "^$UNLISTED_SKIP" || echo "make each skipped test run, or list it with a reason in ${skip_lists[-1]}"
}
