add_unit_test(unit-handover
    main.c
    reloader_test.c
    stage_test.c
    story_test.c
    world.c
)
target_link_libraries(unit-handover PRIVATE glbp-handover)
