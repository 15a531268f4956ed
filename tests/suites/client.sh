# The client's code: its types and its Vitest tests.
phase=compute
jobs=(quick slow types)
builds=("$preset")
packages=(openssl)
node_modules=(client)
slow=(test/latency.test.ts test/simulation/simulation.test.mjs test/types.test.ts)

run() {
    export GLBPD=$PWD/build/$preset/bin/glbpd NO_COLOR=1
    unset NODE_EXTRA_CA_CERTS # slows down every start of node
    case $1 in
    quick) run_vitest client "${slow[@]/#/--exclude=}" ;;
    slow) run_vitest client "${slow[@]}" ;;
    types) check "the types of client/" npm --prefix client run types ;;
    esac
}
