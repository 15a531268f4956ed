add_library(glbp-setup STATIC
    buffers.c
    command.c
    config_facts.c
    cors.c
    errors.c
    findings.c
    includes.c
    limits.c
    listen.c
    memory.c
    names.c
    nginx_facts.c
    nginx_path.c
    nginx_pattern.c
    nginx_query.c
    nginx_scan.c
    nginx_tree.c
    routes.c
    rules.c
    site.c
    status_facts.c
    text.c
    upstreams.c
)
target_link_libraries(glbp-setup PUBLIC glbp-doctor)
