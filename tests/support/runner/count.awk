# Reads the log of a job. Prints "PASSED FAILED SKIPPED RETRIED", then a line for each failure, skip and retry.
# Understands libcheck, the TAP of `node --test`, Vitest, the simulator and "N passed, N failed".

function note(kind, text) {
    notes = notes kind ": " text "\n"
}
# The rest of the line after the first match of the pattern.
function after(pattern) {
    match($0, pattern)
    return substr($0, RSTART + RLENGTH)
}

/^[0-9]+%: Checks: / {
    gsub(/,/, "")
    passed += $3 - $5 - $7
    failed += $5 + $7
}
# libcheck has no skip status and counts such a test as passed; see tests/support/skip.h.
/^# skipped test: / { passed--; skipped++; note("skipped", after("test: ")) }

/^# pass [0-9]+$/ { passed += $3 }
/^# (fail|cancelled) [0-9]+$/ { failed += $3 }
# Node reports a file without tests as one test that passed, under the file's path.
/^ok [0-9]+ - .*\.test\.mjs$/ { passed--; failed++; note("failed", after("ok [0-9]+ - ") " registers no test") }
/ # SKIP not selected$/ { next }
/^ *(not )?ok .* # (SKIP|TODO)/ {
    sub(/ # (SKIP|TODO)/, ":")
    skipped++
    note("skipped", after("ok [0-9]* ?(- )?"))
}

/^ *Tests +[0-9]/ {
    for (i = 2; i < NF; i++) {
        if ($(i + 1) == "passed") passed += $i
        if ($(i + 1) == "failed") failed += $i
        if ($(i + 1) ~ /^(skipped|todo)$/) { skipped += $i; note("skipped", $i " in Vitest") }
    }
}
/^ *↓ / { note("skipped", after("↓ ")) }

/^[0-9]+ passed, [0-9]+ failed(, [0-9]+ skipped)?$/ { passed += $1; failed += $3 }
# A simulator campaign is one test, however many seeds it has.
/^[0-9]+ seeds, .* [0-9]+ failures$/ { if ($(NF - 1) > 0) failed++; else passed++ }

# The names of failed tests: TAP and `check`, libcheck (S is a failure in or after a fixture), and Vitest.
/^ *not ok / { note("failed", after("not ok [0-9]* ?(- )?")) }
/^[^ ]+:[0-9]+:[FES]:/ { note("failed", substr(after(":[0-9]+:[FES]:"), 1, 200)) }
/^ FAIL / { note("failed", after("FAIL +")) }

# `node --test` indents what a test prints and escapes its "#".
/^[ #\\]*# skipped: / { skipped++; note("skipped", after("skipped: ")) }
/^[ #\\]*# retried: / { retried++; note("retried", after("retried: ")) }

END { printf "%d %d %d %d\n%s", passed, failed, skipped, retried, notes }
