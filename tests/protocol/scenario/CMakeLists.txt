add_executable(glbp-scenario
    commands.c expect.c links.c main.c script.c settings.c timeline.c)
target_link_libraries(glbp-scenario PRIVATE glbp-simworld)
target_compile_definitions(glbp-scenario PRIVATE _GNU_SOURCE)

file(GLOB SCENARIOS CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.txt)
foreach(file ${SCENARIOS})
    get_filename_component(name ${file} NAME_WE)
    if(NOT name STREQUAL CMakeLists)
        add_test(NAME scenario.${name} COMMAND glbp-scenario ${file})
    endif()
endforeach()
