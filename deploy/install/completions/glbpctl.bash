# bash completion for glbpctl                                              -*- shell-script -*-

_glbpctl() {
    local current=${COMP_WORDS[COMP_CWORD]} command='' i words=''
    for ((i = 1; i < COMP_CWORD; i++)); do
        case ${COMP_WORDS[i]} in
        -s | --socket) i=$((i + 1)) ;;
        -*) ;;
        *) command=${COMP_WORDS[i]} && break ;;
        esac
    done
    COMPREPLY=()
    if [[ ${COMP_WORDS[COMP_CWORD - 1]} == @(-s|--socket|--pid-file) || $command == @(check-config|genkey|notify) ||
        ($command == forward && $current != -*) || ($command == apply && $current == [./]*) ]]; then
        compopt -o filenames
        mapfile -t COMPREPLY < <(compgen -f -- "$current")
        return
    fi
    case $command in
    '' | help) words='status top pool members events drain undrain weight resign forget evict reload doctor check-config forward handover apply notify genkey version help' ;;
    status) words='--brief --json' ;;
    members) words='--json' ;;
    doctor) words='--origin' ;;
    events) words='-f --follow -n --last --json' ;;
    pool) words="--json $(_glbpctl_groups)" ;;
    drain | undrain) [[ ${COMP_WORDS[COMP_CWORD - 1]} == --unit ]] && words='' || words="--wait --unit all $(_glbpctl_groups)" ;;
    apply)
        case ${COMP_WORDS[COMP_CWORD - 1]} in
        --one | --all | --turn | --every | --ttl) words='' ;;
        *) words="--one --all --self --turn --every --ttl $(_glbpctl_groups)" ;;
        esac
        ;;
    forward) words='--cleanup' ;;
    handover) words='--pid-file' ;;
    forget | evict) words=$(glbpctl members 2>/dev/null | awk 'NR > 1 { print $2 }') ;;
    resign) words=$(_glbpctl_groups) ;;
    weight) [[ ${COMP_WORDS[COMP_CWORD - 1]} == weight ]] && words=$(_glbpctl_groups) || words=auto ;;
    esac
    [[ -n $command || $current != -* ]] || words='-s --socket -h --help -V --version'
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}

_glbpctl_groups() {
    glbpctl status --brief 2>/dev/null | awk 'NR > 1 { print $1 }'
}

complete -F _glbpctl glbpctl
