# Election, failover and drain of three agent processes on loopback.
lane=first
builds=(asan-ubsan)
packages=(nodejs)

run() {
    GLBPD=build/asan-ubsan/bin/glbpd node --test --test-reporter=tap tests/system/loopback/*.test.mjs
}
