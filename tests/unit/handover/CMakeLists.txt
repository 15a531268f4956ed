add_unit_test(unit-handover
    hiccup_test.c
    main.c
    outage_test.c
    reloader_test.c
    stage_test.c
    story_test.c
    world.c
)
target_link_libraries(unit-handover PRIVATE glbp-handover)
