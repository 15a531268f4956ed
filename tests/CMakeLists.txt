# The tests check our MessagePack reader against msgpack-c's.
link_libraries(${MSGPACK_LIBRARY})

# For ctest, as in tests/run: a timeout only catches a hang.
set(CHECK_TIMEOUTS CK_DEFAULT_TIMEOUT=60 CK_TIMEOUT_MULTIPLIER=5)

add_subdirectory(support/libcheck)
add_subdirectory(support/link)
add_subdirectory(support/nomem)
add_subdirectory(support/future_version)
add_subdirectory(unit)
add_subdirectory(protocol/scenario)
add_subdirectory(protocol/spec)
add_subdirectory(protocol/sim)
add_subdirectory(fuzz)
add_subdirectory(bench)
