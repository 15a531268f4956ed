# The files that cmake --install and all packages install.
include(GNUInstallDirs)
set(GLBP_UNIT_DIR lib/systemd/system CACHE STRING "where systemd looks for units")

configure_file(glbpd.service.in glbpd.service @ONLY)
configure_file(glbpd-forward.service.in glbpd-forward.service @ONLY)
configure_file(glbpd-handover.service.in glbpd-handover.service @ONLY)
configure_file(glbpd-notify.service.in glbpd-notify.service @ONLY)
configure_file(glbpd-apply@.service.in glbpd-apply@.service @ONLY)
configure_file(glbpd-drain@.service.in glbpd-drain@.service @ONLY)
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
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/glbpd.service
    ${CMAKE_CURRENT_BINARY_DIR}/glbpd-apply@.service
    ${CMAKE_CURRENT_BINARY_DIR}/glbpd-drain@.service
    ${CMAKE_CURRENT_BINARY_DIR}/glbpd-forward.service
    ${CMAKE_CURRENT_BINARY_DIR}/glbpd-handover.service
    ${CMAKE_CURRENT_BINARY_DIR}/glbpd-notify.service DESTINATION ${GLBP_UNIT_DIR})
install(FILES glbpd.sysusers DESTINATION lib/sysusers.d RENAME glbpd.conf)
install(PROGRAMS recipes/bgp-anycast recipes/dns-records recipes/floating-ip DESTINATION share/glbpd/recipes)
install(DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/doc/ DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(FILES glbpd.8 glbpctl.8 DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/gateway.json.5 DESTINATION ${CMAKE_INSTALL_MANDIR}/man5)
install(FILES completions/glbpctl.bash DESTINATION share/bash-completion/completions RENAME glbpctl)
install(FILES completions/glbpctl.zsh DESTINATION share/zsh/vendor-completions RENAME _glbpctl)
install(FILES completions/glbpctl.fish DESTINATION share/fish/vendor_completions.d)
