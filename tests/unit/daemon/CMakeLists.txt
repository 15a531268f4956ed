add_unit_test(unit-daemon
    agent_test.c
    drain_test.c
    fixture.c
    flood_test.c
    start_test.c
)
target_link_libraries(unit-daemon PRIVATE glbp-daemon glbp-ctl)
target_link_options(unit-daemon PRIVATE -Wl,--wrap=glbp_clock_now,--wrap=glbp_net_drain,--wrap=glbp_group_step)
target_compile_definitions(unit-daemon PRIVATE GLBPD="$<TARGET_FILE:glbpd>")
add_dependencies(unit-daemon glbpd)
