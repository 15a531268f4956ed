/* Virtual addresses in /status and /metrics. Groups without addresses add nothing to either. */
#ifndef GLBP_RENDER_ADDRESSES_H
#define GLBP_RENDER_ADDRESSES_H

#include "agent/base/json.h"
#include "agent/render/render.h"

/* Adds "forwarder" and its report to the status of a group. */
void glbp_render_address_status(struct glbp_fields *fields, const struct glbp_group_view *group);

void glbp_render_address_metrics(FILE *out, const struct glbp_view *view);

#endif
