# The client's simulation: 2,000 further stories, and a planted bug for each of its rules.
lane=idle
node_modules=(client)

# Each uses one core.
run() {
    check "each rule finds its planted bug" node client/test/simulation/bugs.mjs >"$logs/long/client-bugs.log" 2>&1 &
    SEEDS=301-2300 check "random stories break no rule" node client/test/simulation/run.mjs
    wait
    cat "$logs/long/client-bugs.log"
}
