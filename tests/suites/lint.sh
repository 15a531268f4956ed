# Formatting, static analysis, layering and documentation checks.
phase=compute
urgent=yes
jobs=(quick tidy cppcheck)
# A run that checks all files has no use for these.
wants tidy || jobs+=(tidy-changed)
wants cppcheck || jobs+=(cppcheck-changed)
builds=(release)
packages=(clang-22 clang-format-22 clang-tidy-22 shellcheck)
! wants cppcheck cppcheck-changed || packages+=(cppcheck)
node_modules=(tests/lint)

# includers_of HEADER: prints the files that include it, by its path or from its own folder.
includers_of() {
    git grep -lF "#include \"$1\"" -- '*.c' '*.h'
    git grep -lF "#include \"${1##*/}\"" -- "${1%/*}/*.c"
}

# c_file_for FILE: prints that C file, or for a header, a C file that includes it directly or through other headers.
c_file_for() {
    case $1 in
    *.c) echo "$1" ;;
    *.h) c_file_for "$(includers_of "$1" | head -n 1)" ;;
    esac
}

# Prints a C file for each source file or header that has changed since the last release.
# Without that release in the history it prints nothing, so that all files are checked.
list_changed_c() {
    local last file
    last=$(commit_of "$(list_releases | tail -n 1)")
    has_release "$last" || return 0
    echo proto/core.c # each analyser needs one file that the build compiles
    git ls-files --others --exclude-standard -- '*.c'
    git diff --name-only --diff-filter=d "$last" -- '*.c' '*.h' | while read -r file; do
        c_file_for "$file"
    done
}

run() {
    case $1 in
    tidy-changed) TIDY_FILES=$(list_changed_c | sort -u) tests/lint/run tidy ;;
    cppcheck-changed) CPPCHECK_FILES=$(list_changed_c | sort -u) tests/lint/run cppcheck ;;
    *) tests/lint/run "$1" ;;
    esac
}
