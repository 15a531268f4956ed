# shellcheck shell=bash

# find_tool NAME VERSION: prints the command of that version. Returns 77 (skip) if only another one is installed.
find_tool() {
    command -v "$1-$2" && return
    command -v "$1" || { echo "$1 is not installed: run tests/run lint" >&2; return 1; }
    [[ $("$1" --version) =~ \ $2(\.|$) ]] || { echo "needs $1 $2; other versions give other results" >&2; return 77; }
}
