# Whoever links it runs out of memory when told to.
add_library(glbp-nomem STATIC nomem.c)
target_include_directories(glbp-nomem PUBLIC ${CMAKE_SOURCE_DIR})
target_link_options(glbp-nomem INTERFACE -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
    -Wl,--wrap=reallocarray,--wrap=aligned_alloc,--wrap=strdup,--wrap=vasprintf,--wrap=asprintf)

# The agent of tests/system/cluster/memory.test.mjs.
add_executable(glbpd-nomem ${CMAKE_SOURCE_DIR}/agent/daemon/main.c agent.c)
target_link_libraries(glbpd-nomem PRIVATE glbp-daemon glbp-nomem)
