# A program that links it sends what a later version may send.
add_library(glbp-next INTERFACE)
target_sources(glbp-next INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/next.c)
target_link_libraries(glbp-next INTERFACE glbp-proto)
target_link_options(glbp-next INTERFACE
    -Wl,--wrap=glbp_message_pack,--wrap=glbp_relay_pack,--wrap=glbp_slice_pack)

add_executable(glbpd-next ${CMAKE_SOURCE_DIR}/agent/daemon/main.c)
target_link_libraries(glbpd-next PRIVATE glbp-daemon glbp-next)
