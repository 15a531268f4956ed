add_library(glbp-forward STATIC
    admission.c
    agent_client.c
    conflict.c
    firewall.c
    forward.c
    group.c
    host.c
    lease.c
    link.c
    membership.c
    netlink.c
    nft.c
    ownership.c
    packet.c
    ping_history.c
    pinger.c
    preflight.c
    raw.c
    relay_probe.c
    renewal.c
    report.c
    roster.c
    ruleset.c
    steering.c
    tickle.c
)
target_link_libraries(glbp-forward PUBLIC glbp-config PkgConfig::MNL m)
