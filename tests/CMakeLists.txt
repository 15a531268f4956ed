# The tests check our MessagePack reader against msgpack-c's.
find_library(MSGPACK_LIBRARY NAMES msgpack-c msgpackc REQUIRED)
link_libraries(${MSGPACK_LIBRARY})

add_subdirectory(support/nomem)
add_subdirectory(support/future_version)
add_subdirectory(unit)
add_subdirectory(unit/diagnose)
add_subdirectory(protocol/scenario)
add_subdirectory(protocol/spec)
add_subdirectory(protocol/sim)
add_subdirectory(fuzz)
add_subdirectory(bench)

# Each unit program is one test for ctest.
get_property(unit_targets DIRECTORY unit PROPERTY BUILDSYSTEM_TARGETS)
list(FILTER unit_targets INCLUDE REGEX "^unit-")
foreach(target IN LISTS unit_targets)
    add_test(NAME ${target} COMMAND ${target} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
    set_tests_properties(${target} PROPERTIES ENVIRONMENT CK_DEFAULT_TIMEOUT=60)
endforeach()
