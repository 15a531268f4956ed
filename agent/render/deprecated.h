/* The deprecated fields of /status (docs/upgrades/older.md), derived from the current ones. */
#ifndef GLBP_RENDER_DEPRECATED_H
#define GLBP_RENDER_DEPRECATED_H

#include "agent/base/json.h"
#include "agent/render/render.h"

/* Each adds to an object that has all of its current fields: a group, and `counters`. */
void glbp_deprecated_group(struct glbp_fields *fields, const struct glbp_group_view *view);
void glbp_deprecated_counters(struct glbp_fields *fields,
                              const struct glbp_agent_counters *counters);

#endif
