add_unit_test(unit-doctor
    csp_test.c
)
target_link_libraries(unit-doctor PRIVATE glbp-doctor)
