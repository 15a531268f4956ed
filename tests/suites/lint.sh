# Formatting, static analysis, layering and documentation checks.
phase=compute
urgent=yes
jobs=(quick tidy cppcheck)
builds=(release)
packages=(clang-format clang-tidy shellcheck)
! wants cppcheck || packages+=(cppcheck)
node_modules=(tests/lint tests/lint/manual)

run() {
    tests/lint/run "$1"
}
