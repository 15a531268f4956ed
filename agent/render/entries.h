/* The runners of glbpctl apply in /status and /metrics. Without a runner, nothing is added. */
#ifndef GLBP_RENDER_ENTRIES_H
#define GLBP_RENDER_ENTRIES_H

#include <stdio.h>

#include "agent/base/json.h"
#include "agent/render/render.h"

void glbp_render_entry_status(struct glbp_fields *fields, const struct glbp_view *view,
                              uint32_t group_id);
void glbp_render_entry_metrics(FILE *out, const struct glbp_view *view);

#endif
