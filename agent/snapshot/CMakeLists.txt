add_library(glbp-snapshot STATIC
    feed.c
    on_demand.c
    pool_doc.c
    snapshot.c
    store.c
    trust.c
)
target_link_libraries(glbp-snapshot PUBLIC glbp-render)
