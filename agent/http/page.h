/* The operator's page, GET / of the admin address: page.html, as the build put it into the program.
 */
#ifndef GLBP_PAGE_H
#define GLBP_PAGE_H

#include "agent/snapshot/snapshot.h"

extern const struct glbp_body glbp_page;

#endif
