add_library(glbp-daemon STATIC
    agent.c
    commands.c
    deprecated.c
    forwarder.c
    forwarder_input.c
    input.c
    listeners.c
    output.c
    reload.c
    renew.c
    steps.c
    view.c
    warnings.c
)
target_link_libraries(glbp-daemon PUBLIC glbp-check glbp-control glbp-http glbp-net glbp-responder
    glbp-state glbp-forward)

add_executable(glbpd main.c)
target_link_libraries(glbpd PRIVATE glbp-daemon)
