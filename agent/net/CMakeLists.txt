add_library(glbp-net STATIC
    dedup.c
    net.c
    local_address.c
    ration.c
    send.c
    udp.c
    unicast.c
    watch.c
)
target_link_libraries(glbp-net PUBLIC glbp-config)
