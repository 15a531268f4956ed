add_library(glbp-config STATIC
    certificate.c
    changes.c
    config.c
    draft.c
    keyfile.c
    keys.c
    keys_find.c
    keys_print.c
    memory.c
    mistakes.c
    origin.c
    ownaddr.c
    position.c
    read.c
    restart.c
    rules.c
    rules_addresses.c
    rules_auth.c
    rules_check.c
    rules_group.c
    rules_http.c
    rules_transport.c
    syntax.c
    values.c
)
target_link_libraries(glbp-config PUBLIC glbp-base PkgConfig::GNUTLS)
