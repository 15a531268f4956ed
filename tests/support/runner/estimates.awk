# Estimates what each job needs on this machine, from tests/suites/seconds.txt.
#
# Its first file is that one. The second has a line "NUMBER CPU NAME" for each job of this run, where CPU is "-" until the job
# has ended. For each job that has not, it prints "SECONDS SHARE NUMBER". The share is in percent of a core.

BEGIN { USUAL_SHARE = 0.3; LEAST_SHARE = 0.1; LEAST_SAMPLES = 5; LEAST_SAMPLE_S = 5 }

function suite_of(name) {
    sub(/[: ].*/, "", name)
    return name
}

# A job without a measurement is probably like the others of its suite.
function measured_share(name, suite) {
    if (name in cpu) return cpu[name] / (seconds[name] > 0 ? seconds[name] : 1)
    suite = suite_of(name)
    return suite_seconds[suite] > 0 ? suite_cpu[suite] / suite_seconds[suite] : USUAL_SHARE
}

# Keeps the ratios sorted.
function add_ratio(ratio, i) {
    for (i = ++samples; i > 1 && ratios[i - 1] > ratio; i--) ratios[i] = ratios[i - 1]
    ratios[i] = ratio
}

# A slower processor makes a job's work longer, but not its waits.
function scaled(share, slowness) {
    return share >= 1 ? share : slowness * share / (1 - share + slowness * share)
}

$1 !~ /^[0-9]+$/ { next }
{
    name = $0
    gsub(/^[ \t]*[^ \t]+[ \t]+[^ \t]+[ \t]+|[ \t\r]+$/, "", name)
}

FILENAME == ARGV[1] {
    seconds[name] = $1
    if ($2 !~ /^[0-9]/) next
    cpu[name] = $2
    if (name ~ /:prepare$/) next
    suite_seconds[suite_of(name)] += $1
    suite_cpu[suite_of(name)] += $2
    next
}
$2 == "-" { pending[$1] = name; next }
# A preparation may find its work done.
name in cpu && cpu[name] >= LEAST_SAMPLE_S && name !~ /:prepare$/ { add_ratio($2 / cpu[name]) }

END {
    slowness = samples >= LEAST_SAMPLES ? ratios[int((samples + 1) / 2)] : 1
    # With --only, the jobs do only a part of their work.
    if (slowness < 0.5) slowness = 0.5
    for (number in pending) {
        share = scaled(measured_share(pending[number]), slowness)
        printf "%d %d %d\n", seconds[pending[number]], 100 * (share > LEAST_SHARE ? share : LEAST_SHARE) + 0.5, number
    }
}
