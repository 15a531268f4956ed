# Reads the log of a job. Prints a pattern for --only for each failed test, or nothing if one of them cannot be selected.

function add(pattern, depth) {
    patterns[++count] = pattern
    depths[count] = depth
}
function indentation() {
    match($0, /^ */)
    return RLENGTH
}

# The TAP of `node --test` prints a test after its children, and then says in YAML whether it is a describe().
/^ *not ok [0-9]+ - / {
    depth = indentation()
    name = $0
    sub(/^ *not ok [0-9]+ - /, "", name)
    gsub(/\\#/, "#", name)
    is_failed = 1
    is_group = 0
    next
}
is_failed && indentation() == depth + 2 && /^ *type: 'suite'$/ { is_group = 1 }
is_failed && indentation() == depth + 2 && /^ *\.\.\.$/ {
    is_failed = 0
    has_failed_children = count > 0 && depths[count] > depth
    if (is_group && has_failed_children) {
        for (i = count; i > 0 && depths[i] > depth; i--) depths[i] = depth
        next
    }
    # Subtests are steps, which run only with their parent. A name with a backslash contains an escaped character.
    while (count > 0 && depths[count] > depth) count--
    add(is_group || name ~ /\.test\.mjs$|\\/ ? "" : name, depth)
}

# A script names the pattern on the line above its failure.
/^# select with: / { hint = substr($0, length("# select with: ") + 1) }
/^not ok - / { add(hint, 0); hint = "" }

# libcheck prints FILE:LINE:RESULT:CASE:TEST:…, and Vitest "FAIL FILE > TEST".
/^[^ ]+:[0-9]+:[FES]:/ { split($0, fields, ":"); add(fields[5], 0) }
/^ FAIL / { add($2, 0) }

END {
    for (i = 1; i <= count; i++) if (patterns[i] == "") exit
    for (i = 1; i <= count; i++) if (!printed[patterns[i]]++) print patterns[i]
}
