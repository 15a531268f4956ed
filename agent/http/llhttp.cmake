# Defines the target glbp-llhttp, from the first of:
#   1. the C sources in GLBP_LLHTTP_DIR
#   2. the system's library
#   3. the C sources of Debian 12's node-llhttp
# If there is none, it adds llhttp to the error of agent/libraries.cmake.
set(GLBP_LLHTTP_DIR "" CACHE PATH "An unpacked llhttp release, to compile instead of the system's library")

if(NOT GLBP_LLHTTP_DIR)
    pkg_check_modules(LLHTTP QUIET IMPORTED_TARGET libllhttp>=8.1)
    if(LLHTTP_FOUND)
        message(STATUS "llhttp ${LLHTTP_VERSION}: system library")
        add_library(glbp-llhttp INTERFACE)
        target_link_libraries(glbp-llhttp INTERFACE PkgConfig::LLHTTP)
        return()
    endif()
    set(llhttp_paths /usr/share/llhttp /usr/share/include/llhttp)
else()
    set(llhttp_paths ${GLBP_LLHTTP_DIR} ${GLBP_LLHTTP_DIR}/src ${GLBP_LLHTTP_DIR}/include)
endif()

find_path(llhttp_sources llhttp.c PATHS ${llhttp_paths} NO_CACHE NO_DEFAULT_PATH CMAKE_FIND_ROOT_PATH_BOTH)
find_path(llhttp_include llhttp.h PATHS ${llhttp_paths} NO_CACHE NO_DEFAULT_PATH CMAKE_FIND_ROOT_PATH_BOTH)
set(llhttp_version 0)
if(llhttp_sources AND llhttp_include)
    file(STRINGS ${llhttp_include}/llhttp.h llhttp_version REGEX "^#define LLHTTP_VERSION_(MAJOR|MINOR|PATCH) ")
    string(REGEX MATCHALL "[0-9]+" llhttp_version "${llhttp_version}")
    list(JOIN llhttp_version . llhttp_version)
endif()
if(llhttp_version VERSION_LESS 8.1)
    cmake_host_system_information(RESULT codename QUERY DISTRIB_VERSION_CODENAME)
    if(codename STREQUAL bookworm)
        note_missing("llhttp 8.1 or later" node-llhttp)
    else()
        note_missing("llhttp 8.1 or later" libllhttp-dev)
    endif()
    list(JOIN llhttp_paths ", " llhttp_paths)
    string(CONCAT llhttp_hint "Where llhttp has no package, leave it out of that command, unpack a release/v* tag of https://github.com/nodejs/llhttp "
        "and pass -DGLBP_LLHTTP_DIR=FOLDER. CMake looked for llhttp.c and llhttp.h in ${llhttp_paths}.")
    return()
endif()

message(STATUS "llhttp ${llhttp_version}: sources in ${llhttp_sources}")
add_library(glbp-llhttp STATIC ${llhttp_sources}/api.c ${llhttp_sources}/http.c ${llhttp_sources}/llhttp.c)
target_include_directories(glbp-llhttp SYSTEM PUBLIC ${llhttp_include})
# It gets our hardening and sanitizers, but not our warnings. Strict mode is the only mode from version 9 on.
target_link_libraries(glbp-llhttp PRIVATE glbp-flags)
target_compile_options(glbp-llhttp PRIVATE -w)
target_compile_definitions(glbp-llhttp PUBLIC LLHTTP_STRICT_MODE=1)
