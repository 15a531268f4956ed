/* Writes a metric's HELP and TYPE lines. */
#include "agent/render/metric_head.h"

void glbp_metric_head(FILE *out, const char *name, const char *type, const char *help)
{
    fprintf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}
