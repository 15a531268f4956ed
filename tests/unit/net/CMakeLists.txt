add_unit_test(unit-net
    fixture.c
    link_test.c
    local_address_test.c
    main.c
    net_test.c
    ration_test.c
    unicast_test.c
    wire.c
)
target_link_libraries(unit-net PRIVATE check-fixture glbp-nomem)
