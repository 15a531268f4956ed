# fish completion for glbpctl

function __glbpctl_groups
    glbpctl status --brief 2>/dev/null | awk 'NR > 1 { print $1 }'
end

function __glbpctl_nodes
    glbpctl members 2>/dev/null | awk 'NR > 1 { print $2 }'
end

complete -c glbpctl -f
complete -c glbpctl -s h -l help -d 'explain the command'
complete -c glbpctl -s s -l socket -r -F -d 'control socket'
complete -c glbpctl -s V -l version -d 'print the version of glbpctl'

set -l first '__fish_use_subcommand; or __fish_seen_subcommand_from help'
complete -c glbpctl -n $first -a status -d 'show state, checks, members and gateways'
complete -c glbpctl -n $first -a top -d 'show a live view of the cluster'
complete -c glbpctl -n $first -a pool -d 'list the gateways as clients see them'
complete -c glbpctl -n $first -a members -d 'list the other agents'
complete -c glbpctl -n $first -a events -d 'print recent events'
complete -c glbpctl -n $first -a drain -d 'take this gateway out of rotation'
complete -c glbpctl -n $first -a undrain -d 'put this gateway back into rotation'
complete -c glbpctl -n $first -a weight -d 'set the weight of this gateway'
complete -c glbpctl -n $first -a resign -d 'hand leadership to the standby'
complete -c glbpctl -n $first -a forget -d 'remove a dead host from the pool'
complete -c glbpctl -n $first -a evict -d 'force out a gateway whose agent is gone'
complete -c glbpctl -n $first -a reload -d 'reload the configuration'
complete -c glbpctl -n $first -a doctor -d 'diagnose problems'
complete -c glbpctl -n $first -a check-config -d 'validate a configuration file'
complete -c glbpctl -n $first -a forward -d 'run the forwarder for virtual addresses'
complete -c glbpctl -n $first -a handover -d 'reload nginx when this gateway leaves the rotation'
complete -c glbpctl -n $first -a apply -d 'keep a floating IP, DNS records or a route on healthy hosts'
complete -c glbpctl -n $first -a notify -d 'run a program on each state change'
complete -c glbpctl -n $first -a genkey -d 'generate a key for auth.keys'
complete -c glbpctl -n $first -a version -d 'print the versions of glbpctl and the agent'
complete -c glbpctl -n __fish_use_subcommand -a help -d 'explain a command, with an example'

complete -c glbpctl -n '__fish_seen_subcommand_from apply pool drain undrain weight resign' -a '(__glbpctl_groups)'
complete -c glbpctl -n '__fish_seen_subcommand_from drain undrain' -a all
complete -c glbpctl -n '__fish_seen_subcommand_from drain undrain' -l wait -d 'until all agents and clients have the change'
complete -c glbpctl -n '__fish_seen_subcommand_from drain undrain' -l unit -x -d 'only for the stop of this service'
complete -c glbpctl -n '__fish_seen_subcommand_from weight' -a auto
complete -c glbpctl -n '__fish_seen_subcommand_from apply check-config forward genkey notify' -F
complete -c glbpctl -n '__fish_seen_subcommand_from forward' -l cleanup -d 'remove routes and rules'
complete -c glbpctl -n '__fish_seen_subcommand_from handover' -l pid-file -r -F -d 'PID file of nginx'
complete -c glbpctl -n '__fish_seen_subcommand_from apply' -l one -x -d 'label of the one holder'
complete -c glbpctl -n '__fish_seen_subcommand_from apply' -l all -x -d 'label of all hosts in rotation'
complete -c glbpctl -n '__fish_seen_subcommand_from apply' -l self -d 'the entry is for this host alone'
complete -c glbpctl -n '__fish_seen_subcommand_from apply' -l turn -x -d 'seconds before the next host writes'
complete -c glbpctl -n '__fish_seen_subcommand_from apply' -l every -x -d 'longest pause between reads'
complete -c glbpctl -n '__fish_seen_subcommand_from apply' -l ttl -x -d 'seconds that clients cache the entry'
complete -c glbpctl -n '__fish_seen_subcommand_from forget evict' -a '(__glbpctl_nodes)'
complete -c glbpctl -n '__fish_seen_subcommand_from doctor' -l origin -x -d 'origin of the web app'
complete -c glbpctl -n '__fish_seen_subcommand_from status' -l brief -d 'one line per group'
complete -c glbpctl -n '__fish_seen_subcommand_from status pool members events' -l json
complete -c glbpctl -n '__fish_seen_subcommand_from events' -s f -l follow -d 'follow'
complete -c glbpctl -n '__fish_seen_subcommand_from events' -s n -l last -x -d 'number of events'
