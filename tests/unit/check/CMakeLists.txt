# unit-net uses this fixture too.
add_library(check-fixture OBJECT fixture.c server.c)
target_link_libraries(check-fixture PUBLIC glbp-daemon PkgConfig::CHECK PkgConfig::SSL)
target_link_options(check-fixture INTERFACE -Wl,--wrap=getaddrinfo -Wl,--wrap=glbp_log -Wl,--wrap=stat
    -Wl,--wrap=curl_multi_poll -Wl,--wrap=curl_multi_add_handle -Wl,--wrap=curl_multi_remove_handle)

add_unit_test(unit-check
    addresses_test.c
    advertise_test.c
    blind_test.c
    default_method_test.c
    edits_test.c
    exec_test.c
    http_test.c
    kinds_test.c
    load_test.c
    main.c
    probe_queue_test.c
    probe_test.c
    reload_test.c
    resolver_test.c
    settings_test.c
    timeouts_test.c
    tls_test.c
    worker_test.c
)
target_link_libraries(unit-check PRIVATE check-fixture glbp-nomem)
