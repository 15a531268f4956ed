# Finds the libraries of the programs and of their tests, and names all that are missing in one error.
# Sets no_tests_reason if this build has no tests.

set(missing "")
set(missing_packages "")

# note_missing(DESCRIPTION DEBIAN_PACKAGE)
macro(note_missing description package)
    list(APPEND missing "${description}")
    list(APPEND missing_packages ${package})
endmacro()

# find_module(PREFIX MODULE MINIMUM DEBIAN_PACKAGE [REMARK]): defines the target PkgConfig::PREFIX.
macro(find_module prefix module minimum package)
    pkg_check_modules(${prefix} QUIET IMPORTED_TARGET ${module}>=${minimum})
    if(${prefix}_FOUND)
        message(STATUS "${module} ${${prefix}_VERSION}")
    else()
        note_missing("${module} ${minimum} or later${ARGN}" ${package})
    endif()
endmacro()

# describe_missing(VARIABLE): CMake does not wrap the indented lines of a message, so the command can be copied.
function(describe_missing variable)
    list(REMOVE_DUPLICATES missing_packages)
    list(JOIN missing "\n  " names)
    list(JOIN missing_packages " " packages)
    set(${variable} "These were not found:\n  ${names}\nOn Debian or Ubuntu, run:\n  sudo apt-get install ${packages}\n" PARENT_SCOPE)
endfunction()

find_package(Threads REQUIRED)
find_package(PkgConfig)
if(NOT PKG_CONFIG_FOUND)
    note_missing("pkg-config, which is needed to find most libraries" pkgconf)
endif()
find_module(CURL libcurl 7.74 libcurl4-openssl-dev)
find_module(JANSSON jansson 2.13 libjansson-dev)
find_module(LDNS ldns 1.7 libldns-dev)
find_module(MNL libmnl 1.0.4 libmnl-dev)
find_module(CRYPTO libcrypto 3.0 libssl-dev)
find_module(SSL libssl 3.0 libssl-dev)
find_module(UV libuv 1.40 libuv1-dev)

# msgpack-c 6 renamed its library and its pkg-config file, and Debian 13's copy of that file is broken.
# The programs need only the headers.
find_path(MSGPACK_INCLUDE_DIR msgpack/pack.h)
if(MSGPACK_INCLUDE_DIR)
    add_library(msgpack::headers INTERFACE IMPORTED)
    target_include_directories(msgpack::headers INTERFACE ${MSGPACK_INCLUDE_DIR})
else()
    note_missing("the headers of msgpack-c" libmsgpack-dev)
endif()

include(${CMAKE_CURRENT_LIST_DIR}/http/llhttp.cmake)

# Even where the tests are optional, an error names their libraries too, so that one installation is enough.
set(missing_for_programs "${missing}")
if(GLBP_TESTS)
    find_module(CHECK check 0.15 check ", for the tests")
    find_library(MSGPACK_LIBRARY NAMES msgpack-c msgpackc)
    if(NOT MSGPACK_LIBRARY)
        note_missing("the library of msgpack-c, for the tests" libmsgpack-dev)
    endif()
endif()

describe_missing(description)
string(TOUPPER "${GLBP_TESTS}" tests_wanted)
if(missing_for_programs OR (missing AND NOT tests_wanted STREQUAL AUTO))
    message(FATAL_ERROR "${description}${llhttp_hint}")
elseif(missing)
    set(no_tests_reason "${description}")
elseif(NOT GLBP_TESTS)
    set(no_tests_reason "GLBP_TESTS is ${GLBP_TESTS}.\n")
endif()
