add_library(glbp-control STATIC
    connection.c
    control.c
    request.c
    ring.c
    socket.c
)
target_link_libraries(glbp-control PUBLIC glbp-entry glbp-handover)
