add_library(glbp-state STATIC
    run_marker.c
    state.c
    state_file.c
)
target_link_libraries(glbp-state PUBLIC glbp-base)
