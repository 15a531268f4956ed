add_library(glbp-snapshot STATIC
    feed.c
    on_demand.c
    pool_doc.c
    snapshot.c
    store.c
    export_policy.c
)
target_link_libraries(glbp-snapshot PUBLIC glbp-render)
