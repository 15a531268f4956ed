add_unit_test(unit-setup
    agent_test.c
    config_edit_test.c
    fixture.c
    jsonc_edit_test.c
    listen_test.c
    main.c
    pattern_test.c
    site_facts_test.c
    site_test.c
    tree_test.c
)
target_link_libraries(unit-setup PRIVATE glbp-setup)
