# The manual's way to GCC, CMake and Node: its commands, and builds with those tools.
phase=compute
packages=("${BUILD_PACKAGES[@]}" ca-certificates nodejs)

run() {
    if command -v micromamba >/dev/null; then
        run_node_test tests/system/tools/tools.test.mjs
    else
        echo "# skipped: micromamba is not installed"
    fi
}
