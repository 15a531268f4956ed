add_unit_test(unit-forward
    arp_test.c
    conflict_test.c
    format_test.c
    grace_test.c
    hold_test.c
    main.c
    membership_test.c
    path_test.c
    pause_test.c
    plan_test.c
    ring.c
    steering_test.c
)
target_link_libraries(unit-forward PRIVATE glbp-forward)
