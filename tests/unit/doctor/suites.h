/* The suites of unit-doctor. */
#ifndef GLBP_TEST_DOCTOR_SUITES_H
#define GLBP_TEST_DOCTOR_SUITES_H

#include <check.h>

Suite *conditions_suite(void);
Suite *cookies_suite(void);
Suite *csp_suite(void);

#endif
