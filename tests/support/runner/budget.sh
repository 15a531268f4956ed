# shellcheck shell=bash
# shellcheck disable=SC2154  # queue.sh and selection.sh set the variables
# How many jobs of the system phase the machine can carry, by their measured shares of a core.

# How many percent of the cores the jobs may use together, and how many while one of them has time limits.
# The rest is for their peaks, and for what their CPU time omits: daemons, and the kernel's threads.
BUDGET=90 TIMED_BUDGET=75
# The CPU time of a job also omits a browser's renderers, because the job does not wait for them. They add about this many percent.
RENDERERS=50
# This keeps a large machine within the kernel's default tables.
MOST_SITES=12

# For each job: the percent of a core that it will use.
job_shares=()

# Prints "SECONDS SHARE JOB" for each job that has not ended, longest first. Those that seconds.txt does not list are short.
estimate_jobs() {
    local job cpu
    for job in "${!job_files[@]}"; do
        cpu=-
        [ ! -e "${job_files[job]}.counts" ] || read -r _ _ _ _ _ cpu <"${job_files[job]}.counts"
        echo "$job $cpu ${job_labels[job]}"
    done | LC_ALL=C awk -f tests/support/runner/estimates.awk tests/suites/seconds.txt - | sort --key 1,1nr --key 3,3n
}

has_browser() (
    load_suite "$1"
    [[ " ${packages[*]} " == *' chromium '* ]]
)

estimate_shares() {
    local suite share job
    local -A added=()
    for suite in "${suites[@]}"; do
        ! has_browser "$suite" || added[$suite]=$RENDERERS
    done
    while read -r _ share job; do
        job_shares[job]=$((share * (100 + ${added[${job_suites[job]}]:-0}) / 100))
    done < <(estimate_jobs)
}

# is_within_budget JOB…: true if these jobs may run side by side.
is_within_budget() {
    local job sum=0 budget=$BUDGET
    for job in "$@"; do
        sum=$((sum + job_shares[job]))
        [ "${job_queues[job]}" != timed ] || budget=$TIMED_BUDGET
    done
    (($# <= MOST_SITES && sum <= budget * CORES))
}

# cases_at_once JOB…: a file runs one case at a time, unless the budget has room for all of these jobs several times.
cases_at_once() {
    local cases=1 sites=("$@")
    while (($# > 0)) && is_within_budget "${sites[@]}" "$@"; do
        sites+=("$@") cases=$((cases + 1))
    done
    echo $cases
}
