# shellcheck shell=bash
# Prepares suites and runs the idle lane, on the CPU time that timing-sensitive suites leave.
#
#   setsid bash spare.sh LOGS 'SUITES TO PREPARE' 'SUITES TO RUN' [SKIP_LIST…]
#
# Where Linux shares the CPU by session (see "autogroup" in sched(7)), a process's priority counts only within its session.
# Browsers, nginx and the services of a container have sessions of their own, so this one lowers the priority of a whole session.
set -uo pipefail
logs=$1
read -ra to_prepare <<<"$2"
read -ra to_run <<<"$3"
# shellcheck source=deploy/lib/packages.sh
. deploy/lib/packages.sh
# shellcheck source=tests/support/runner/programs.sh
. tests/support/runner/programs.sh
# shellcheck source=tests/support/runner/report.sh
. tests/support/runner/report.sh
# shellcheck source=tests/support/runner/suites.sh
. tests/support/runner/suites.sh
for list in "${@:4}"; do
    allow_skips "$list"
done

# Not 19, because a starved process may hold a lock in the kernel. Without autogroups, the priorities below are enough.
# Unless root asks, the kernel accepts one such change in 0.1 s for the whole machine.
for _ in {1..30}; do
    { [ ! -w /proc/self/autogroup ] || echo 10 >/proc/self/autogroup; } 2>/dev/null && break
    sleep 0.1
done

# Other suites wait for the preparations, so those get most of the time.
(
    renice --priority 19 --pid "$BASHPID" >/dev/null
    each prepare_suite "${to_prepare[@]}"
) &
chrt --idle --pid 0 $$
each run_suite "${to_run[@]}"
wait
