# The rest of what the cluster suite samples: every failed allocation, and the loss of each host under docs/modes/tools.md.
# shellcheck source=tests/suites/cluster.sh
. tests/suites/cluster.sh
jobs=(tests/system/cluster/{memory,tools-host-loss}.test.mjs)

run() {
    MEMORY_STEP=1 GLBP_LOSE=2,3 GLBPD=build/$preset/bin/glbpd tests/system/cluster/run "$1"
}
