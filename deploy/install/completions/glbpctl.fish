# fish completion for glbpctl

function __glbpctl_groups
    glbpctl status --brief 2>/dev/null | awk 'NR > 1 { print $1 }'
end

complete -c glbpctl -f
complete -c glbpctl -s s -r -F -d 'control socket'

set -l first __fish_use_subcommand
complete -c glbpctl -n $first -a status -d 'this node, the other nodes and the gateways'
complete -c glbpctl -n $first -a top -d 'the same, live'
complete -c glbpctl -n $first -a pool -d 'the gateways, as browsers see them'
complete -c glbpctl -n $first -a members -d 'the other nodes, as this one hears them'
complete -c glbpctl -n $first -a events -d 'what happened'
complete -c glbpctl -n $first -a drain -d 'send no new requests to this gateway'
complete -c glbpctl -n $first -a undrain -d 'take a drain back'
complete -c glbpctl -n $first -a weight -d 'set the share of this gateway'
complete -c glbpctl -n $first -a resign -d 'hand the lead to the standby'
complete -c glbpctl -n $first -a forget -d 'take a dead host out of the pool'
complete -c glbpctl -n $first -a evict -d 'force out a gateway whose agent is gone'
complete -c glbpctl -n $first -a reload -d 'read the config again'
complete -c glbpctl -n $first -a doctor -d 'what is wrong, and what to do about it'
complete -c glbpctl -n $first -a check-config -d 'show the mistakes in a config'
complete -c glbpctl -n $first -a notify -d 'run a program when something happens'
complete -c glbpctl -n $first -a genkey -d 'make a key for auth.keys'
complete -c glbpctl -n $first -a version -d 'of glbpctl and of the agent'

complete -c glbpctl -n '__fish_seen_subcommand_from pool drain undrain weight resign' -a '(__glbpctl_groups)'
complete -c glbpctl -n '__fish_seen_subcommand_from drain undrain' -a all
complete -c glbpctl -n '__fish_seen_subcommand_from drain undrain' -l wait -d 'until all agents and pages know it'
complete -c glbpctl -n '__fish_seen_subcommand_from weight' -a auto
complete -c glbpctl -n '__fish_seen_subcommand_from check-config genkey notify' -F
complete -c glbpctl -n '__fish_seen_subcommand_from doctor' -l origin -x -d 'of the page'
complete -c glbpctl -n '__fish_seen_subcommand_from status' -l brief -d 'one line a group'
complete -c glbpctl -n '__fish_seen_subcommand_from status pool members events' -l json
complete -c glbpctl -n '__fish_seen_subcommand_from events' -s f -d 'follow'
complete -c glbpctl -n '__fish_seen_subcommand_from events' -s n -x -d 'how many'
