/* The pure functions of proto/group; what a group does is told by tests/protocol/spec. */
#ifndef GROUP_TEST_H
#define GROUP_TEST_H

#include <check.h>

#include "proto/core.h"

Suite *pool_suite(void);
Suite *balance_suite(void);
Suite *url_suite(void);

#endif
