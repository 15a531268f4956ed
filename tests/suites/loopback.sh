# Election, failover and drain of three agent processes on loopback.
builds=("$preset")
packages=(nodejs)

run() {
    GLBPD=build/$preset/bin/glbpd run_node_test tests/system/loopback/*.test.mjs
}
