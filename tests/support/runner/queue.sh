# shellcheck shell=bash
# shellcheck disable=SC2154  # selection.sh and load_suite set the variables
# Runs the jobs in phases, so that no test with real processes and time limits competes with a compiler.
: "${logs:?}"

CORES=$(nproc)
# A site mostly waits, and uses 0.1 to 0.6 of a core. The limit keeps a large machine within the kernel's default tables.
SITES=$((CORES + 3 < 12 ? CORES + 3 : 12))

# call_suite JOB
call_suite() {
    if is_preparation "$1"; then
        prepare
    else
        [ -z "${job_patterns[$1]}" ] || select_tests "${job_patterns[$1]}"
        run "${job_arguments[$1]}"
    fi
}

is_preparation() {
    [[ ${job_names[$1]} == *:prepare ]]
}

# run_job JOB: a job whose preparation failed does not run. The report of that preparation stands for it.
run_job() {
    local started=$SECONDS status
    if [ -e "$logs/${job_suites[$1]}/prepare.unprepared" ]; then
        report_omitted_job "$1"
        return
    fi
    (load_suite "${job_suites[$1]}"; with_timeout "$timeout_s" call_suite "$1") >"${job_files[$1]}.log" 2>&1 </dev/null
    status=$?
    if is_preparation "$1" && ((status != 0)); then
        touch "${job_files[$1]}.unprepared"
    fi
    report_job "$1" $status $((SECONDS - started))
}

# jobs_in QUEUE: their numbers, longest first. Those that seconds.txt does not list are short.
jobs_in() {
    local job name seconds
    local -A expected=()
    while read -r seconds name; do
        [[ ! $seconds =~ ^[0-9]+$ ]] || expected[$name]=$seconds
    done <tests/suites/seconds.txt
    for job in "${!job_queues[@]}"; do
        [[ ${job_queues[job]} != "$1" || -e ${job_files[job]}.counts ]] || echo "${expected[${job_names[job]}]:-0} $job"
    done | sort --stable --key 1,1nr | cut -d ' ' -f 2
}

# run_queue LIMIT JOB…: starts them in this order, and runs at most LIMIT at a time.
run_queue() (
    local job
    for job in "${@:2}"; do
        while [ "$(jobs -rp | wc -l)" -ge "$1" ]; do
            wait -n
        done
        run_job "$job" &
    done
    wait
)

compute_phase() {
    local queue
    mapfile -t queue < <(jobs_in waiting)
    run_queue ${#queue[@]} "${queue[@]}" &
    mapfile -t queue < <(jobs_in urgent; jobs_in compute)
    run_queue "$CORES" "${queue[@]}"
    wait
}

# A file runs one case at a time, unless there are so few files that they would leave the machine idle.
system_phase() {
    local queue
    mapfile -t queue < <(jobs_in system)
    GLBP_JOBS=$((${#queue[@]} > 0 && ${#queue[@]} < SITES ? SITES / ${#queue[@]} : 1)) run_queue $SITES "${queue[@]}"
}

run_phases() {
    local queue
    timed_step 'compute phase' compute_phase
    timed_step 'system phase' system_phase
    mapfile -t queue < <(jobs_in last)
    run_queue 1 "${queue[@]}"
}
