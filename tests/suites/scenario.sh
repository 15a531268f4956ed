# Scripted faults on simulated hosts, compared with recorded timelines.
lane=idle
builds=(asan-ubsan)

run() {
    local file
    for file in tests/protocol/scenario/*.txt; do
        [ "${file##*/}" = CMakeLists.txt ] || check "$file" build/asan-ubsan/bin/glbp-scenario "$file"
    done
}
