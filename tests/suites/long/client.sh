# The client's simulation: 2,000 further stories of each kind, and a planted bug for each of its rules.
phase=compute
jobs=(bugs outcomes stories)
node_modules=(client)

run() {
    case $1 in
    bugs) check "each rule finds its planted bug" node client/test/simulation/bugs.mjs ;;
    outcomes) SEEDS=301-2300 check "random stories break no promise" node client/test/simulation/run.mjs outcomes ;;
    stories) SEEDS=301-2300 check "random stories break no rule" node client/test/simulation/run.mjs ;;
    esac
}
