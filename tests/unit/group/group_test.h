/* The suites for the pure functions of proto/group. tests/protocol/spec tests whole groups. */
#ifndef GROUP_TEST_H
#define GROUP_TEST_H

#include <check.h>

#include "proto/core.h"

Suite *pool_suite(void);
Suite *balance_suite(void);
Suite *url_suite(void);

#endif
