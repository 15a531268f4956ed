/* Single changes to the settings of gateway.json. Each is reported, or refused as a problem. */
#ifndef GLBP_SETUP_CONFIG_CHANGE_H
#define GLBP_SETUP_CONFIG_CHANGE_H

#include "agent/config/config.h"
#include "agent/setup/findings.h"
#include "agent/setup/jsonc_edit.h"

struct glbp_changer {
    struct glbp_editor *editor;
    const struct glbp_config *config; /* as it was before any change */
    struct glbp_findings *findings;
};

/* The setting's value in canonical form, as it was before any change, or NULL. */
const json_t *glbp_change_before(const struct glbp_changer *changer, const struct glbp_path *path);

/* Reports that the setting is in the way. The text follows its name. */
[[gnu::format(printf, 3, 4)]] void glbp_change_refuse(const struct glbp_changer *changer,
                                                      const struct glbp_path *path,
                                                      const char *format, ...);

/* Sets a setting, or adds an item to a list. The format gives JSON. */
[[gnu::format(printf, 3, 4)]] void glbp_change_set(const struct glbp_changer *changer,
                                                   const struct glbp_path *path, const char *format,
                                                   ...);
[[gnu::format(printf, 3, 4)]] void glbp_change_add(const struct glbp_changer *changer,
                                                   const struct glbp_path *path, const char *format,
                                                   ...);

/* Removes the item that had this index before any change. Remove a list's later items first. */
void glbp_change_remove(const struct glbp_changer *changer, const struct glbp_path *path,
                        size_t index);

/* Puts the setting `name` with this string in the place of another. */
void glbp_change_replace(const struct glbp_changer *changer, const struct glbp_path *path,
                         const char *name, const char *value);

#endif
