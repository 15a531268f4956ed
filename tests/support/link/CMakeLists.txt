# The link of tests/support/browser/link.mjs.
add_executable(glbp-link link.c)
target_link_libraries(glbp-link PRIVATE glbp-flags)
