add_library(glbp-forward STATIC
    agent_client.c
    firewall.c
    forward.c
    group.c
    host.c
    link.c
    netlink.c
    ownership.c
    packet.c
    preflight.c
    roster.c
    ruleset.c
)
target_link_libraries(glbp-forward PUBLIC glbp-config PkgConfig::MNL)
