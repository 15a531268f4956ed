/* The parts of unit-ctl. */
#ifndef GLBP_CTL_SUITES_H
#define GLBP_CTL_SUITES_H

#include <check.h>

Suite *ctl_suite(bool rewrite_golden);
Suite *ctl_command_suite(void);
Suite *top_suite(void);
Suite *wait_suite(void);

#endif
