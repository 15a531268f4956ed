# shellcheck shell=bash
# shellcheck disable=SC2154  # tests/run and selection.sh set the variables
# Lets an interrupted `all` or `long` continue on the same commit.
#
# Until such a run ends, it keeps a copy of each result in a folder of its own. The copies are safe from the runs in between,
# such as the one that repeats a failed test.
: "${logs:?}"

UNFINISHED=$logs/unfinished
# A job has ended once it has its counts, so they are copied last.
RESULT_EXTENSIONS=(log notes repeat unprepared counts)

# The folder of this run, and the commit at its start. The folder is '' if this run cannot be continued.
journal='' journal_commit=''

# Prints the commit, or fails if the files differ from it.
clean_commit() {
    local changes
    changes=$(git --no-optional-locks status --porcelain --untracked-files=normal 2>/dev/null) && [ -z "$changes" ] && git rev-parse HEAD
}

# What else decides the results of a run.
describe_options() {
    printf '%s\n' "$preset" "${SIM_SEEDS:-}" "${skip_lists[@]}" "${skip_patterns[@]}"
}

# A run on other sources replaces the programs and their coverage counters, which the interrupted run would need.
forget_runs_of_other_sources() {
    local folder commit
    commit=$(clean_commit)
    for folder in "$UNFINISHED"/*/; do
        [[ -d $folder && $(cat "$folder/commit" 2>/dev/null) != "${commit:-none}" ]] || continue
        echo "the interrupted run of '$(basename "$folder")' cannot continue, because the sources have changed"
        rm -rf "$folder" || return
    done
}

# True if `all` was interrupted. Its coverage gates need the counters of the jobs that have ended.
needs_earlier_counters() {
    [ -d "$UNFINISHED/all" ]
}

# choose_journal NAME: makes this run one that can be continued, if its sources are committed.
choose_journal() {
    if ! journal_commit=$(clean_commit); then
        echo "this run cannot be continued after an interruption, because 'git status' shows changes or fails"
        return
    fi
    journal=$UNFINISHED/$1
    [[ -d $journal && $(cat "$journal/options" 2>/dev/null) != "$(describe_options)" ]] || return 0
    echo "the interrupted run of '$1' cannot continue, because it had other options"
    rm -rf "$journal"
}

# copy_result FROM TO: both are paths without an extension.
copy_result() {
    local extension
    for extension in "${RESULT_EXTENSIONS[@]}"; do
        [ -e "$1.$extension" ] || continue
        cp "$1.$extension" "$2.copy" && sync "$2.copy" && mv "$2.copy" "$2.$extension" || return
    done
}

# kept_file JOB
kept_file() {
    echo "$journal/${job_files[$1]#"$logs"/}"
}

# keep_result JOB FAILURES: a preparation that passed runs again, because a run in between may have replaced what it built.
keep_result() {
    [ -n "$journal" ] || return 0
    if [ "$(clean_commit)" != "$journal_commit" ]; then
        rm -f "$journal/commit" # the sources have changed during the run, so the next one discards it
    elif (($2 > 0)) || ! is_preparation "$1"; then
        copy_result "${job_files[$1]}" "$(kept_file "$1")"
    fi
}

# The folders belong to the owner of the logs, who must be able to discard a run that root has left.
create_journal() {
    mkdir -p "${suites[@]/#/$journal/}" && describe_options >"$journal/options" && echo "$journal_commit" >"$journal/commit" &&
        chown -R "$(stat -c %u "$logs")" "$UNFINISHED"
}

# Restores the results of the jobs that have ended, and prints them again.
open_journal() {
    local job ended=()
    [ -n "$journal" ] || return 0
    if [ ! -d "$journal" ]; then
        create_journal
        return
    fi
    for job in "${!job_files[@]}"; do
        [ ! -s "$(kept_file "$job").counts" ] || ended+=("$job")
    done
    echo "continuing the interrupted run, in which ${#ended[@]} of ${#job_files[@]} jobs have ended; to start again, delete $journal"
    for job in "${ended[@]}"; do
        copy_result "$(kept_file "$job")" "${job_files[job]}" || return
        print_result "$job"
    done
}

close_journal() {
    [ -z "$journal" ] || rm -rf "$journal"
}
