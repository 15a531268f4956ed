# shellcheck shell=bash
# What tests/run prints: a line per suite, excerpts of failed logs, and the summary.
: "${logs:?}"
# shellcheck source=tests/support/runner/skips.sh
. tests/support/runner/skips.sh

# setup_step NAME COMMAND…: runs the command and prints how long it took.
setup_step() {
    local started=$SECONDS
    "${@:2}" && printf '%-62s %5d s\n' "$1" $((SECONDS - started))
}

# report SUITE STATUS SECONDS: prints the suite's line and stores its counts for the summary.
report() {
    local passed failed skipped retried unlisted
    {
        read -r passed failed skipped retried
        sed "s|: |: $1: |" | fail_unlisted_skips >"$logs/$1.notes"
    } < <(awk -f tests/support/runner/count.awk "$logs/$1.log")
    # A suite that ran nothing, or failed without naming a test, counts as one failure. With --only, the match may be
    # in another suite.
    if ((failed == 0)) && [[ $2 -ne 0 || ($((passed + skipped)) -eq 0 && -z ${TEST_ONLY:-}) ]]; then
        failed=1
    fi
    if ((failed > 0)) && ! grep -q '^failed: ' "$logs/$1.notes"; then
        echo "failed: $1: exited with status $2 after $passed passed tests, and named no failed one" >>"$logs/$1.notes"
    fi
    unlisted=$(grep -ac "^$UNLISTED_SKIP" "$logs/$1.notes")
    ((failed += unlisted, skipped = skipped > unlisted ? skipped - unlisted : 0))
    echo "$passed $failed $skipped" >"$logs/$1.counts"
    printf '%-15s %5d passed %3d failed %3d skipped %2d retried %5d s\n' \
        "$1" "$passed" "$failed" "$skipped" "$retried" "$3"
}

# show_failures LOG: a short log whole; of a long one, the failures and the end.
show_failures() {
    echo "---- $1"
    if [ "$(wc -l <"$1")" -le 200 ]; then
        cat "$1"
    else
        grep -anE -A 30 '^ *not ok|:[0-9]+:[FES]:|^ ?FAIL|Sanitizer' "$1" | head -200
        echo "---- last lines"
        tail -40 "$1"
    fi
    echo "----"
}

# summarize SUITE…: fails if any test failed.
summarize() {
    local suite passed failed skipped all_passed=0 all_failed=0 all_skipped=0
    for suite in "$@"; do
        # A suite that was killed left no counts.
        if [ ! -e "$logs/$suite.counts" ]; then
            echo "0 1 0" >"$logs/$suite.counts"
            echo "failed: $suite: did not finish" >"$logs/$suite.notes"
        fi
        read -r passed failed skipped <"$logs/$suite.counts"
        [ "$failed" -eq 0 ] || show_failures "$logs/$suite.log"
        ((all_passed += passed, all_failed += failed, all_skipped += skipped))
    done
    for suite in "$@"; do
        uniq -c "$logs/$suite.notes" | sed -E 's/^ *1 //; s/^ *([0-9]+) (.*)/\2 (\1 times)/'
    done
    explain_unlisted_skips "$@"
    if ((all_passed + all_failed + all_skipped == 0)); then
        echo "failed: no test has '${TEST_ONLY:-}' in its name or in the path of its file"
        all_failed=1
    fi
    echo "took $SECONDS s; logs are in $logs/"
    echo "$all_passed passed, $all_failed failed, $all_skipped skipped"
    [ "$all_failed" -eq 0 ]
}
