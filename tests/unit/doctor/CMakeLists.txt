add_unit_test(unit-doctor
    conditions_test.c
    cookies_test.c
    csp_test.c
    main.c
)
target_link_libraries(unit-doctor PRIVATE glbp-doctor)
