# shellcheck shell=bash
# What a run includes. Its entries come from the command line or from a file, and expand into jobs.
: "${logs:?}"

# An entry names a suite, and may name one of its jobs. One from a file has a line number, and may have a pattern.
suites=() entry_suites=() entry_jobs=() entry_patterns=() entry_lines=() selection_file=''

# For each job: its suite, the argument of its run(), its name on the command line, the pattern of its entry, its label in
# seconds.txt, the path of its files without their extensions, and its queue: waiting, urgent, compute, timed, system or last.
job_suites=() job_arguments=() job_names=() job_patterns=() job_labels=() job_files=() job_queues=()

# complain LINE MESSAGE: about an entry.
complain() {
    echo "${selection_file:-tests/run}${1:+:$1}: $2" >&2
    return 1
}

# add_entry SUITE[:JOB] [PATTERN LINE]
add_entry() {
    local suite=${1%%:*} job=''
    [[ $1 != *:* ]] || job=${1#*:}
    [ -f "tests/suites/$suite.sh" ] || complain "${3:-}" "unknown suite '$suite'; see tests/run --list" || return
    [ -z "${2:-}" ] || has_cases "$suite" || complain "$3" "the suite '$suite' has no cases to select; remove '$2'" || return
    [[ " ${suites[*]} " == *" $suite "* ]] || suites+=("$suite")
    entry_suites+=("$suite") entry_jobs+=("$job") entry_patterns+=("${2:-}") entry_lines+=("${3:-}")
}

# read_selection FILE: each line is a comment, or SUITE[:JOB] and an optional pattern.
read_selection() {
    local name pattern line=0
    selection_file=$1
    while read -r name pattern || [ -n "$name" ]; do
        line=$((line + 1))
        [[ -z $name || $name == \#* ]] || add_entry "$name" "$pattern" "$line" || return
    done <"$1"
}

# wants JOB…: for a suite's definition. True if the run includes one of these jobs; * matches any text.
# An entry with a pattern does not count: it chooses cases that need no more than every job of their suite.
wants() {
    local entry job
    for entry in "${!entry_suites[@]}"; do
        # shellcheck disable=SC2154  # load_suite sets it
        [[ ${entry_suites[entry]} == "$loaded_suite" && -z ${entry_patterns[entry]} ]] || continue
        for job in "$@"; do
            # shellcheck disable=SC2053  # compares with a pattern
            [[ -n ${entry_jobs[entry]} && ${entry_jobs[entry]} != $job ]] || return 0
        done
    done
    return 1
}

# list_jobs SUITE: prints "QUEUE NAME ARGUMENT" for each job, or only the queue if the suite is not divided.
# A file is named without its folder, and without .mjs or .test.mjs.
# shellcheck disable=SC2154  # load_suite sets the variables
list_jobs() (
    local queue argument name
    load_suite "$1"
    [[ $phase =~ ^(compute|system|last)$ ]] || { echo "tests/suites/$1.sh: phase must be compute, system or last" >&2; return 1; }
    queue=$phase
    [ "$urgent" = no ] || queue=urgent
    [ "${timed[*]}" != all ] || queue=timed
    [ ${#jobs[@]} -gt 0 ] || echo "$queue"
    for argument in "${jobs[@]}"; do
        name=${argument##*/} name=${name%.mjs}
        if [[ " ${waiting[*]} " == *" $argument "* ]]; then
            echo -n waiting
        elif [[ " ${timed[*]} " == *" $argument "* ]]; then
            echo -n timed
        else
            echo -n "$queue"
        fi
        echo " ${name%.test} $argument"
    done
)

# add_job SUITE NAME ARGUMENT QUEUE [PATTERN LINE]: unless the run has it already.
add_job() {
    local file=$logs/$1/${2:-run}${5:+-line-$6}
    [[ " ${job_files[*]} " != *" $file "* ]] || return 0
    job_suites+=("$1") job_names+=("$1${2:+:$2}") job_arguments+=("$3") job_queues+=("$4") job_patterns+=("${5:-}") job_files+=("$file")
    job_labels+=("${job_names[-1]}${5:+ $5}")
}

# expand_entry INDEX: fails if it names a job that its suite lacks.
expand_entry() {
    local suite=${entry_suites[$1]} job=${entry_jobs[$1]} line=${entry_lines[$1]} listed queue name argument names=()
    listed=$(list_jobs "$suite") || return
    while read -r queue name argument; do
        [ -z "$name" ] || names+=("$name")
        [[ -n $job && $job != "$name" ]] || add_job "$suite" "$name" "$argument" "$queue" "${entry_patterns[$1]}" "$line"
    done <<<"$listed"
    if [[ -n $job && " ${names[*]} " != *" $job "* ]]; then
        complain "$line" "the suite '$suite' has no job '$job'; its jobs are: ${names[*]:-none, so name the suite alone}"
    elif [[ -z $job && -n ${entry_patterns[$1]} && ${#names[@]} -gt 0 ]]; then
        complain "$line" "a pattern applies to one job, so write $suite:JOB, with one of: ${names[*]}"
    fi
}

# expand_suite SUITE: its preparation is a job too.
expand_suite() {
    local entry
    if (load_suite "$1"; declare -F prepare >/dev/null); then
        add_job "$1" prepare '' compute
    fi
    for entry in "${!entry_suites[@]}"; do
        [ "${entry_suites[entry]}" != "$1" ] || expand_entry "$entry" || return
    done
}

# Call this after the builds, because they determine the jobs of some suites.
expand_entries() {
    local suite
    for suite in "${suites[@]}"; do
        expand_suite "$suite" || return
    done
}
