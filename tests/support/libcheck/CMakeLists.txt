# What every libcheck program links.
add_library(glbp-libcheck STATIC libcheck.c stopwatch.c)
target_link_libraries(glbp-libcheck PUBLIC glbp-flags PkgConfig::CHECK)
target_link_options(glbp-libcheck INTERFACE -Wl,--wrap=_tcase_add_test)
