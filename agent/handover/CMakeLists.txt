add_library(glbp-handover STATIC
    link.c
    messages.c
    outage.c
    reloader.c
    stage.c
)
target_link_libraries(glbp-handover PUBLIC glbp-base)
