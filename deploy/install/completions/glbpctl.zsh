#compdef glbpctl

_glbpctl_groups() {
    local -a groups
    groups=(${(f)"$(glbpctl status --brief 2>/dev/null | awk 'NR > 1 { print $1 }')"} "$@")
    compadd -a groups
}

_glbpctl() {
    local state line
    local -a commands=(
        'status:show state, checks, members and gateways'
        'top:show a live view of the cluster'
        'pool:list the gateways as clients see them'
        'members:list the other agents'
        'events:print recent events'
        'drain:take this gateway out of rotation'
        'undrain:put this gateway back into rotation'
        'weight:set the weight of this gateway'
        'resign:hand leadership to the standby'
        'forget:remove a dead host from the pool'
        'evict:force out a gateway whose agent is gone'
        'reload:reload the configuration'
        'doctor:diagnose problems'
        'check-config:validate a configuration file'
        'forward:run the forwarder for virtual addresses'
        'handover:reload nginx when this gateway leaves the rotation'
        'apply:keep a floating IP, DNS records or a route on healthy hosts'
        'notify:run a program on each state change'
        'genkey:generate a key for auth.keys'
        'version:print the versions of glbpctl and the agent'
        'help:explain a command, with an example'
    )
    _arguments {-s,--socket}'[control socket]:socket:_files' {-h,--help}'[list the commands]' \
        {-V,--version}'[print the version of glbpctl]' '1: :->command' '*:: :->argument'
    case $state in
    command) _describe command commands ;;
    argument)
        case $words[1] in
        help) _describe command commands ;;
        status) _arguments --brief --json ;;
        members) _arguments --json ;;
        doctor) _arguments '--origin[origin of the web app]:origin: ' '1:pool URL: ' ;;
        events) _arguments -f --follow {-n,--last}':number: ' --json ;;
        pool) _arguments --json '1:group:_glbpctl_groups' ;;
        drain | undrain) _arguments --wait '--unit[only for the stop of this service]:unit:' '1:group:_glbpctl_groups all' ;;
        resign) _arguments '1:group:_glbpctl_groups' ;;
        weight) _arguments '1:group:_glbpctl_groups' '2:weight:(auto)' ;;
        forget | evict) compadd -- ${(f)"$(glbpctl members 2>/dev/null | awk 'NR > 1 { print $2 }')"} ;;
        apply) _arguments '--one:label: ' '--all:label: ' --self '--turn:seconds: ' '--every:seconds: ' '--ttl:seconds: ' \
            '1:group:_glbpctl_groups' '*:program:_files' ;;
        forward) _arguments --cleanup '1:configuration file:_files' ;;
        handover) _arguments '--pid-file[PID file of nginx]:file:_files' ;;
        check-config | genkey | notify) _files ;;
        esac
        ;;
    esac
}

_glbpctl "$@"
