# shellcheck shell=bash
# `--only PATTERN`: a test runs if its name or the path of its file contains PATTERN, which is plain text.
# TEST_ONLY carries it to only.mjs (node --test), to tests/support/libcheck, and to the functions below.

# select_tests PATTERN: applies to everything that this shell starts. An empty pattern selects all tests.
select_tests() {
    unset TEST_ONLY TEST_PART
    [ -z "$1" ] || export TEST_ONLY=$1 NODE_OPTIONS="${NODE_OPTIONS:-} --import=\"$PWD/tests/support/runner/only.mjs\""
}

# is_selected TEXT…: true if one of these names or paths contains the pattern.
is_selected() {
    local text
    for text in "$@"; do
        [[ $text != *"${TEST_ONLY:-}"* ]] || return 0
    done
    return 1
}

# run_script FILE ARGUMENT…: runs a script whose steps depend on each other, so that only its path selects it.
run_script() {
    ! is_selected "$1" || "$@"
}

# run_vitest FOLDER [FILTER…]: the filters are Vitest's arguments that choose files.
# Vitest cannot select by path or name in one run, so the names get a second one.
run_vitest() (
    local folder=$1 file escaped whole=() others=() status=0
    cd "$folder" || return 1
    [ -n "${TEST_ONLY:-}" ] || exec node_modules/.bin/vitest run "${@:2}"
    while read -r file; do
        if is_selected "$folder/$file"; then whole+=("$file"); else others+=("$file"); fi
    done < <(node_modules/.bin/vitest list --filesOnly "${@:2}")
    [ ${#whole[@]} -eq 0 ] || node_modules/.bin/vitest run "${whole[@]}" || status=1
    # Finding names takes an import of every file. A pattern that is clearly a path is spared that.
    [[ ${#others[@]} -gt 0 && (${#whole[@]} -eq 0 || $TEST_ONLY != */*) ]] || return $status
    escaped=$(printf %s "$TEST_ONLY" | sed 's/[][\\.*+?^(){}|$]/\\&/g')
    # Vitest reports the tests that it leaves out as skipped.
    node_modules/.bin/vitest run --testNamePattern="$escaped" "${others[@]}" |
        sed -E '/^ *↓ /d; s/[0-9]+ skipped \(/(/'
    [ "${PIPESTATUS[0]}" -eq 0 ] && return $status
)
