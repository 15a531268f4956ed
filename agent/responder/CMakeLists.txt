add_library(glbp-responder STATIC
    dns.c
    haproxy.c
    responder.c
)
target_link_libraries(glbp-responder PUBLIC glbp-snapshot PkgConfig::LDNS)
