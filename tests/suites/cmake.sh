# A plain CMake build: the paths in the units that it installs, and how it gets tests for ctest.
lane=right
packages=("${BUILD_PACKAGES[@]}" check nodejs)

run() {
    node --test --test-reporter=tap tests/system/cmake/*.test.mjs
}
