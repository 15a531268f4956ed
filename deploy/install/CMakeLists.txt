# The files that cmake --install and all packages install.
include(GNUInstallDirs)
set(GLBP_UNIT_DIR lib/systemd/system CACHE STRING "where systemd looks for units")

# install_unit(NAME): fills in NAME.in during the installation, because --prefix can still change the programs' paths.
function(install_unit name)
    string(CONFIGURE [[
        get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
        get_filename_component(CMAKE_INSTALL_FULL_BINDIR "@CMAKE_INSTALL_BINDIR@" ABSOLUTE BASE_DIR "${prefix}")
        get_filename_component(CMAKE_INSTALL_FULL_SBINDIR "@CMAKE_INSTALL_SBINDIR@" ABSOLUTE BASE_DIR "${prefix}")
        configure_file("@CMAKE_CURRENT_SOURCE_DIR@/@name@.in" "@CMAKE_CURRENT_BINARY_DIR@/@name@" @ONLY)
    ]] code @ONLY)
    install(CODE "${code}" COMPONENT units)
    install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${name} DESTINATION ${GLBP_UNIT_DIR} COMPONENT units)
endfunction()

add_custom_command(OUTPUT gateway.json.5
    COMMAND glbpd --print-keys=mdoc > keys.mdoc
    COMMAND sed -e "/@KEYS@/r keys.mdoc" -e "/@KEYS@/d" ${CMAKE_CURRENT_SOURCE_DIR}/gateway.json.5.in
        > gateway.json.5
    DEPENDS glbpd gateway.json.5.in VERBATIM)
add_custom_target(glbpd-manual ALL
    COMMAND rm -rf doc
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/copy-manual system doc
    DEPENDS gateway.json.5 VERBATIM)

add_subdirectory(setup)
install(TARGETS glbpd DESTINATION ${CMAKE_INSTALL_SBINDIR})
install(TARGETS glbpctl DESTINATION ${CMAKE_INSTALL_BINDIR})
foreach(unit glbpd glbpd-apply@ glbpd-drain@ glbpd-forward glbpd-handover glbpd-notify)
    install_unit(${unit}.service)
endforeach()
install(FILES glbpd.sysusers DESTINATION lib/sysusers.d RENAME glbpd.conf)
install(PROGRAMS recipes/bgp-anycast recipes/dns-records recipes/floating-ip DESTINATION share/glbpd/recipes)
install(DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/doc/ DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(FILES glbpd.8 glbpctl.8 DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/gateway.json.5 DESTINATION ${CMAKE_INSTALL_MANDIR}/man5)
install(FILES completions/glbpctl.bash DESTINATION share/bash-completion/completions RENAME glbpctl)
install(FILES completions/glbpctl.zsh DESTINATION share/zsh/vendor-completions RENAME _glbpctl)
install(FILES completions/glbpctl.fish DESTINATION share/fish/vendor_completions.d)
