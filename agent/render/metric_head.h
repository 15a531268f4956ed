/* What precedes a metric's samples in Prometheus's text format. */
#ifndef GLBP_RENDER_METRIC_HEAD_H
#define GLBP_RENDER_METRIC_HEAD_H

#include <stdio.h>

void glbp_metric_head(FILE *out, const char *name, const char *type, const char *help);

#endif
