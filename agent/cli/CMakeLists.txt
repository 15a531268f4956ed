add_library(glbp-cli STATIC
    addresses.c
    agent_client.c
    client.c
    format.c
    probes.c
    service.c
    signals.c
)
target_link_libraries(glbp-cli PUBLIC glbp-config)
