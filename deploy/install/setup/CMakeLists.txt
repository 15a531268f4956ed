# glbpd-setup finds its parts relative to itself. It has its own copies of the examples, because a host may omit documentation.
install(PROGRAMS glbpd-setup DESTINATION ${CMAKE_INSTALL_SBINDIR})
install(FILES arguments.sh check-cluster.sh check-host.sh check-nginx.sh config.sh files.sh hosts.sh lists.sh network.sh
    peers.sh plan.sh reader.sh removal.sh report.sh steps.sh undo.sh verify.sh
    client-check-nginx.sh client-files.sh client-steps.sh client-verify.sh
    ../gateway.json ../nginx/glbpd-errors.conf ../nginx/glbpd-health.conf DESTINATION share/glbpd/setup)
install(FILES ../glbpd-setup.8 DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)
