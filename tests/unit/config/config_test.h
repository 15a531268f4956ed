/* The parts of unit-config. */
#ifndef GLBP_CONFIG_TEST_H
#define GLBP_CONFIG_TEST_H

#include <check.h>

TCase *config_golden(bool rewrite_files);
TCase *config_clash(void);
TCase *config_forms(void);
TCase *config_helpers(void);
TCase *config_hints(void);
TCase *config_keys(void);
TCase *config_load(void);
TCase *config_reload(void);
TCase *config_memory(void);
TCase *config_notices(void);
TCase *config_secrets(void);

#endif
