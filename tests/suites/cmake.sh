# A plain CMake build: the paths in the units that it installs, its tests for ctest, missing libraries, and an old compiler.
phase=compute
packages=("${BUILD_PACKAGES[@]}" check nodejs)

run() {
    run_node_test tests/system/cmake/*.test.mjs
}
