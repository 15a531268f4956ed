add_library(glbp-check STATIC
    advertise.c
    board.c
    check.c
    checks.c
    judge.c
    load.c
    names.c
    peers.c
    probe.c
    request.c
    run_exec.c
    run_file.c
    run_web.c
    target.c
    web.c
    worker.c
)
target_link_libraries(glbp-check PUBLIC glbp-config)
