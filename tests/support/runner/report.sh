# shellcheck shell=bash
# shellcheck disable=SC2154  # selection.sh and load_suite set the variables
# What tests/run prints: each failure at once, a line per suite, and the summary.
#
# A job leaves these files: .log, its output; .notes, a line for each failure, skip and retry; .repeat, the commands that
# repeat its failures; and .counts, "PASSED FAILED SKIPPED RETRIED SECONDS CPU_SECONDS".
: "${logs:?}"
# shellcheck source=tests/support/runner/skips.sh
. tests/support/runner/skips.sh

# timed_step NAME COMMAND…: runs the command and prints how long it took.
timed_step() {
    local started=$SECONDS
    "${@:2}" && printf '%-62s %5d s\n' "$1" $((SECONDS - started))
}

# Removes what an earlier run left, which would otherwise be counted again. It keeps the folders, so that a run as root does not take them over.
clear_results() {
    local suite
    for suite in "${suites[@]}"; do
        mkdir -p "$logs/$suite" && [ -w "$logs/$suite" ] && rm -f "$logs/$suite"/* "$logs/seconds.txt" || return 1
    done
}

# may_be_empty JOB: with --only, the match may be in another job.
may_be_empty() (
    load_suite "${job_suites[$1]}"
    [[ -n ${TEST_ONLY:-} || $empty_jobs == yes ]] || is_preparation "$1"
)

# count_job JOB STATUS: writes its notes, and prints its counts. Ending without a test, or with an error but without naming
# a failed test, is one failure.
count_job() {
    local name=${job_names[$1]} pattern=${job_patterns[$1]} notes=${job_files[$1]}.notes passed failed skipped retried unlisted
    {
        read -r passed failed skipped retried
        sed "s|: |: ${job_suites[$1]}: |" | fail_unlisted_skips >"$notes"
    } < <(awk -f tests/support/runner/count.awk "${job_files[$1]}.log")
    if grep -aq '^failed: ' "$notes"; then
        ((failed > 0)) || failed=1
    elif ((failed > 0 || $2 != 0)); then
        echo "failed: $name: exited with status $2 after $passed passed tests, and named no failed one" >>"$notes"
        ((failed > 0)) || failed=1
    elif ((passed == 0)) && [ -n "$pattern" ]; then
        echo "failed: $name: \"$pattern\" of $selection_file matches no test that runs" >>"$notes"
        failed=1
    elif ((passed + skipped == 0)) && ! may_be_empty "$1"; then
        echo "failed: $name: ran no test" >>"$notes"
        failed=1
    fi
    unlisted=$(grep -ac "^$UNLISTED_SKIP" "$notes")
    echo "$passed $((failed + unlisted)) $((skipped > unlisted ? skipped - unlisted : 0)) $retried"
}

# repeat_commands JOB: a command for each failed test, or for the whole job if a failure cannot be selected.
repeat_commands() {
    local name=${job_names[$1]} pattern patterns=()
    mapfile -t patterns < <(awk -f tests/support/runner/patterns.awk "${job_files[$1]}.log")
    if [ ${#patterns[@]} -eq 0 ] || ! has_cases "${job_suites[$1]}"; then
        patterns=("${job_patterns[$1]:-${TEST_ONLY:-}}")
    fi
    for pattern in "${patterns[@]}"; do
        printf 'repeat with: %s' "${SUDO_USER:+sudo }tests/run ${name%:prepare}"
        [ "$preset" = "$DEFAULT_PRESET" ] || printf ' --preset %s' "$preset"
        ! grep -aq "^$UNLISTED_SKIP" "${job_files[$1]}.notes" || printf ' --allowed-skips %q' "${skip_lists[@]}"
        echo "${pattern:+ --only ${pattern@Q}}"
    done
}

# sum_counts JOB…: fails if one of them has not finished.
sum_counts() {
    local job files=()
    for job in "$@"; do
        files+=("${job_files[job]}.counts")
        [ -e "${files[-1]}" ] || return 1
    done
    LC_ALL=C awk '{ for (i = 1; i <= 6; i++) sum[i] += $i } END { for (i = 1; i <= 6; i++) printf "%d%s", sum[i], i < 6 ? " " : "\n" }' \
        "${files[@]}" </dev/null
}

# counts_of_suite SUITE: the sums of its jobs, if all have finished.
counts_of_suite() {
    local job own=()
    for job in "${!job_suites[@]}"; do
        [ "${job_suites[job]}" != "$1" ] || own+=("$job")
    done
    sum_counts "${own[@]}"
}

# report_suite SUITE: prints its line after its last job.
report_suite() {
    local counts
    read -ra counts < <(counts_of_suite "$1") || return 0
    printf '%-15s %5d passed %3d failed %3d skipped %2d retried %5d s %5d s of CPU\n' "$1" "${counts[@]}"
}

# print_result JOB: the failures of a job that has ended, and its suite's line if it was the last one.
print_result() {
    local file=${job_files[$1]}
    if [ -e "$file.repeat" ]; then
        echo "---- ${job_names[$1]} failed; its log is $file.log"
        awk -f tests/support/runner/excerpt.awk "$file.log"
        cat "$file.repeat"
        echo "----"
    fi
    report_suite "${job_suites[$1]}"
}

# finish_job JOB PASSED FAILED SKIPPED RETRIED SECONDS CPU_SECONDS: jobs take turns, so that their output does not mix.
finish_job() (
    local file=${job_files[$1]}
    exec 9<"$logs" && flock 9
    (($3 == 0)) || repeat_commands "$1" >"$file.repeat"
    echo "${*:2}" >"$file.counts"
    keep_result "$1" "$3"
    print_result "$1"
)

# report_job JOB STATUS SECONDS CPU_SECONDS
report_job() {
    local counts
    read -ra counts < <(count_job "$1" "$2")
    finish_job "$1" "${counts[@]}" "$3" "$4"
}

report_omitted_job() {
    finish_job "$1" 0 0 0 0 0 0
}

# print_all EXTENSION: that file of each job that has one.
print_all() {
    local file
    for file in "${job_files[@]}"; do
        [ ! -e "$file.$1" ] || cat "$file.$1"
    done
}

# Writes the jobs' times in the format of tests/suites/seconds.txt.
record_seconds() {
    local job
    for job in "${!job_files[@]}"; do
        echo "$(cut -d ' ' -f 5,6 "${job_files[job]}.counts") ${job_labels[job]}"
    done | sort -nr >"$logs/seconds.txt"
}

# Fails if any test failed.
summarize() {
    local job suite passed failed skipped
    for job in "${!job_files[@]}"; do
        # A job that was killed left no counts.
        [ ! -e "${job_files[job]}.counts" ] || continue
        echo "0 1 0 0 0 0" >"${job_files[job]}.counts"
        echo "failed: ${job_names[job]}: did not finish" >"${job_files[job]}.notes"
    done
    read -r passed failed skipped _ < <(sum_counts "${!job_files[@]}")
    record_seconds
    print_all notes | uniq -c | sed -E 's/^ *1 //; s/^ *([0-9]+) (.*)/\2 (\1 times)/'
    print_all notes | explain_unlisted_skips
    print_all repeat
    for suite in "${suites[@]}"; do
        [[ -z ${TEST_ONLY:-} && $(counts_of_suite "$suite") == '0 0 0 '* ]] || continue
        echo "failed: $suite: ran no test"
        failed=$((failed + 1))
    done
    if ((passed + failed + skipped == 0)); then
        echo "failed: no test has '${TEST_ONLY:-}' in its name or in the path of its file"
        failed=1
    fi
    echo "took $SECONDS s; logs are in $logs/"
    echo "$passed passed, $failed failed, $skipped skipped"
    [ "$failed" -eq 0 ]
}
