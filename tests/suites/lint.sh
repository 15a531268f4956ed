# Formatting, static analysis, layering and documentation checks.
lane=idle
builds=(release)
packages=(clang-format clang-tidy cppcheck shellcheck)
node_modules=(tests/lint)

run() {
    tests/lint/run
}
