# Scripted faults on simulated hosts, compared with recorded timelines.
phase=compute
builds=("$preset")

run() {
    local file
    for file in tests/protocol/scenario/*.txt; do
        [ "${file##*/}" = CMakeLists.txt ] || check "$file" "build/$preset/bin/glbp-scenario" "$file"
    done
}
