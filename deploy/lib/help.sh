# shellcheck shell=bash
# With -h or --help among a script's arguments, prints the comment at the top of that script and exits.
# Source this file before the script changes its directory, because $0 may be a relative path.

if [[ " $* " == *' --help '* || " $* " == *' -h '* ]]; then
    sed -n '1d; /^# shellcheck /d; /^#/!q; s/^# \{0,1\}//p' "$0"
    exit
fi
