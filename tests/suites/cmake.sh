# A plain CMake build: the paths in the units that it installs, its tests for ctest, and missing libraries.
phase=compute
packages=("${BUILD_PACKAGES[@]}" check nodejs)

run() {
    run_node_test tests/system/cmake/*.test.mjs
}
