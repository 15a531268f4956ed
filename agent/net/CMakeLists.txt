add_library(glbp-net STATIC
    copies.c
    net.c
    place.c
    send.c
    udp.c
    unicast.c
    watch.c
)
target_link_libraries(glbp-net PUBLIC glbp-config)
