#compdef glbpctl

_glbpctl_groups() {
    local -a groups
    groups=(${(f)"$(glbpctl status --brief 2>/dev/null | awk 'NR > 1 { print $1 }')"} "$@")
    compadd -a groups
}

_glbpctl() {
    local state line
    local -a commands=(
        'status:this node, the other nodes and the gateways'
        'top:the same, live'
        'pool:the gateways, as browsers see them'
        'members:the other nodes, as this one hears them'
        'events:what happened'
        'drain:send no new requests to this gateway'
        'undrain:take a drain back'
        'weight:set the share of this gateway'
        'resign:hand the lead to the standby'
        'forget:take a dead host out of the pool'
        'evict:force out a gateway whose agent is gone'
        'reload:read the config again'
        'doctor:what is wrong, and what to do about it'
        'check-config:show the mistakes in a config'
        'notify:run a program when something happens'
        'genkey:make a key for auth.keys'
        'version:of glbpctl and of the agent'
    )
    _arguments '-s[control socket]:socket:_files' '1: :->command' '*:: :->argument'
    case $state in
    command) _describe command commands ;;
    argument)
        case $words[1] in
        status) _arguments --brief --json ;;
        members) _arguments --json ;;
        doctor) _arguments '--origin[of the page]:origin: ' '1:url of a pool: ' ;;
        events) _arguments -f '-n:number: ' --json ;;
        pool) _arguments --json '1:group:_glbpctl_groups' ;;
        drain | undrain) _arguments --wait '1:group:_glbpctl_groups all' ;;
        resign) _arguments '1:group:_glbpctl_groups' ;;
        weight) _arguments '1:group:_glbpctl_groups' '2:weight:(auto)' ;;
        check-config | genkey | notify) _files ;;
        esac
        ;;
    esac
}

_glbpctl "$@"
