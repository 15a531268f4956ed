# shellcheck shell=bash
# shellcheck disable=SC2154  # selection.sh and load_suite set the variables
# Runs the jobs in phases, so that no test with real processes and time limits competes with a compiler.
: "${logs:?}"

CORES=$(nproc)
# shellcheck source=tests/support/runner/budget.sh
. tests/support/runner/budget.sh

# call_suite JOB
call_suite() {
    if is_preparation "$1"; then
        prepare
    else
        [ -z "${job_patterns[$1]}" ] || select_tests "${job_patterns[$1]}"
        run "${job_arguments[$1]}"
    fi
}

call_suite_with_log() {
    (load_suite "${job_suites[$1]}"; with_timeout "$timeout_s" call_suite "$1") >"${job_files[$1]}.log" 2>&1 </dev/null
}

is_preparation() {
    [[ ${job_names[$1]} == *:prepare ]]
}

# run_job JOB: a job whose preparation failed does not run. The report of that preparation stands for it.
run_job() {
    local started=$SECONDS file=${job_files[$1]} status TIMEFORMAT='%1U %1S'
    if [ -e "$logs/${job_suites[$1]}/prepare.unprepared" ]; then
        report_omitted_job "$1"
        return
    fi
    { time call_suite_with_log "$1"; } 2>"$file.cpu"
    status=$?
    if is_preparation "$1" && ((status != 0)); then
        touch "$file.unprepared"
    fi
    report_job "$1" $status $((SECONDS - started)) "$(tail -n 1 "$file.cpu" | tr , . | LC_ALL=C awk '{ print $1 + $2 }')"
}

# jobs_in QUEUE…: the numbers of their jobs that have not ended. In each queue, the longest job is first.
jobs_in() {
    local queue job
    for queue in "$@"; do
        while read -r _ _ job; do
            [ "${job_queues[job]}" != "$queue" ] || echo "$job"
        done < <(estimate_jobs)
    done
}

# run_queues HAS_ROOM QUEUE…: starts their jobs in order. `HAS_ROOM JOB…` tells whether those jobs may run side by side.
# A job may always run alone.
run_queues() (
    local job pid running job_of=()
    for job in $(jobs_in "${@:2}"); do
        while
            running=()
            for pid in $(jobs -rp); do
                running+=("${job_of[pid]}")
            done
            ((${#running[@]} > 0)) && ! "$1" "$job" "${running[@]}"
        do
            wait -n
        done
        run_job "$job" &
        job_of[$!]=$job
    done
    wait
)

has_core_for_each() {
    (($# <= CORES))
}

compute_phase() {
    run_queues true waiting &
    run_queues has_core_for_each urgent compute
    wait
}

# The jobs with time limits run together, so that their lower budget lasts for only a part of the phase.
system_phase() {
    local queued
    mapfile -t queued < <(jobs_in timed system)
    estimate_shares
    GLBP_JOBS=$(cases_at_once "${queued[@]}") run_queues is_within_budget timed system
}

run_phases() {
    timed_step 'compute phase' compute_phase
    timed_step 'system phase' system_phase
    run_queues false last
}
