/* glbpctl for-setup: reads and judges for glbpd-setup, which alone may call it. */
#ifndef GLBP_SETUP_COMMAND_H
#define GLBP_SETUP_COMMAND_H

#include "agent/cli/client.h"

/* `words` are a question, and its arguments in the form NAME=VALUE. README.md lists them. */
enum glbp_ctl_exit glbp_setup_answer(const char *socket, char **words, int words_n);

#endif
