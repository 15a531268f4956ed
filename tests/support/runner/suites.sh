# shellcheck shell=bash
# Loads the suites of tests/suites, and provides what they require. tests/README.md describes the format of a suite.
: "${logs:?}"

# load_suite SUITE: defines its variables and functions. Call it in a subshell.
# shellcheck disable=SC2034  # the other parts of the runner read them
load_suite() {
    loaded_suite=$1 phase=system root=no cases=yes urgent=no empty_jobs=no timeout_s=2400
    jobs=() waiting=() timed=() packages=() servers=() node_modules=() builds=()
    # shellcheck source=/dev/null
    . "tests/suites/$1.sh"
}

# require_root SUITE…: fails with a message if one of them needs root, and this is another user.
require_root() {
    local suite needy=()
    [ "$(id -u)" -ne 0 ] || return 0
    for suite in "$@"; do
        (load_suite "$suite"; [ "$root" = no ]) || needy+=("$suite")
    done
    [ ${#needy[@]} -gt 0 ] || return 0
    echo "tests/run: these suites need root: ${needy[*]}; use sudo, or name only other suites" >&2
    return 1
}

has_cases() (
    load_suite "$1"
    [ "$cases" = yes ]
)

# declared ARRAY SUITE…: the union of that array over the suites.
declared() {
    local elements="$1[@]" suite
    for suite in "${@:2}"; do
        (load_suite "$suite"; printf '%s\n' "${!elements:-}")
    done | sort -u | grep .
}

install_requirements() {
    local list presets
    mapfile -t list < <(declared packages "$@")
    presets=$(declared builds "$@" | grep -vx client)
    [ -z "$presets" ] || list+=("${BUILD_PACKAGES[@]}" check)
    [ -z "$(declared node_modules "$@")" ] || list+=(nodejs ca-certificates)
    [[ " ${list[*]} " != *" nodejs "* ]] || list+=(node-markdown-it) # for tests/support/markdown.mjs
    [[ " ${list[*]} " != *" nodejs "* ]] || require_node || return 1
    [ -z "$presets" ] || require_cmake || return 1
    install_missing "${list[@]}" && install_into_tree "$@"
}

# install_into_tree SUITE…: their servers and npm packages, side by side, since each keeps only one core busy.
install_into_tree() {
    local list npm_pid='' status=0
    mapfile -t list < <(declared node_modules "$@")
    if [ ${#list[@]} -gt 0 ]; then
        install_node_modules "${list[@]}" &
        npm_pid=$!
    fi
    mapfile -t list < <(declared servers "$@")
    [ ${#list[@]} -eq 0 ] || tests/support/unpack "${list[@]}" || status=1
    [ -z "$npm_pid" ] || wait "$npm_pid" || status=1
    return $status
}

# build_requirements SUITE…: one build after another, since each uses all cores.
build_requirements() {
    local wanted entry words
    mapfile -t wanted < <(declared builds "$@")
    for entry in "${wanted[@]}"; do
        read -ra words <<<"$entry"
        case $entry in
        client) build_client ;;
        release) build release glbpd glbpctl ;;
        *) build "${words[@]}" ;;
        esac || return 1
        [ "$entry" = client ] || needs_earlier_counters || find "build/${words[0]}" -name '*.gcda' -delete
    done
}
