add_library(glbp-ctl STATIC
    addresses.c
    apply.c
    apply_call.c
    apply_options.c
    client.c
    doctor.c
    findings.c
    doctor_conditions.c
    doctor_gateway.c
    doctor_local.c
    doctor_page.c
    doctor_status.c
    entries.c
    evict.c
    genkey.c
    notify.c
    relay_check.c
    probes.c
    service.c
    show.c
    show_status.c
    top.c
    wait.c
    format.c
)
target_link_libraries(glbp-ctl PUBLIC glbp-entry glbp-config glbp-forward)

add_executable(glbpctl main.c)
target_link_libraries(glbpctl PRIVATE glbp-ctl)
