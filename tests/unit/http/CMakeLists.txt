# unit-render, unit-responder and unit-snapshot use this fixture too.
add_library(http-fixture OBJECT rig.c)
target_link_libraries(http-fixture PUBLIC glbp-daemon PkgConfig::CHECK)

add_unit_test(unit-http
    consul_test.c
    cors_test.c
    crowd_test.c
    events_test.c
    gateway_port_test.c
    life_test.c
    limit_test.c
    load_test.c
    main.c
    negotiate_test.c
    next_test.c
    pool_test.c
    reader.c
    route_test.c
    stream_test.c
    tls_test.c
    validate_test.c
    wait_test.c
)
target_link_libraries(unit-http PRIVATE http-fixture)
target_compile_definitions(unit-http PRIVATE GLBP_GOLDEN_POOL="${CMAKE_SOURCE_DIR}/tests/golden/pool")
