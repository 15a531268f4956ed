# Reads the log of a failed job. Prints each failure with the output around it, and nothing about the tests that passed.
# If the log names no failure, prints its end.

BEGIN { BEFORE = 40; AFTER = 100; LIMIT = 300 }

function show(line) {
    if (++shown <= LIMIT) print line
    else if (shown == LIMIT + 1) print "… and more in the log"
}
function show_held() {
    for (i = (held > BEFORE ? held - BEFORE : 0); i < held; i++) show(lines[i % BEFORE])
    held = 0
}

# A test that passed, with the YAML that TAP adds. What it printed before is of no interest.
/^ *(ok |✓ )/ { held = remaining = 0; has_passed = 1; next }
has_passed && /^ *---$/ { is_in_yaml = 1 }
{ has_passed = 0 }
is_in_yaml { is_in_yaml = $0 !~ /^ *\.\.\.$/; next }

/^(TAP version | *# Subtest: | *1\.\.[0-9]+$|# select with: |[0-9]+ passed, [0-9]+ failed$)/ { next }
/^# (tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [0-9.]+$/ { next }

/^ *not ok |^[^ ]+:[0-9]+:[FES]:|^ ?FAIL|Sanitizer|runtime error: / { show_held(); remaining = AFTER }
remaining > 0 { show($0); remaining--; next }
{ lines[held++ % BEFORE] = $0 }

END { if (!shown) show_held() }
