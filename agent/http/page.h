/* The status page, GET / on the admin address. */
#ifndef GLBP_PAGE_H
#define GLBP_PAGE_H

#include "agent/snapshot/snapshot.h"

extern const struct glbp_body glbp_page;

#endif
