/* Reduces a table to a runner's view (rules E2 to E4 and E11), and converts it to and from JSON. */
#include "agent/modes/entry/view.h"

#include <stdio.h>
#include <string.h>

#include "agent/base/json.h"
#include "agent/base/labels.h"
#include "agent/base/quorum.h"
#include "proto/grace.h"
#include "proto/group/pool.h"

#define SCALARS_SIZE offsetof(struct glbp_entry_view, rotation)

struct selection {
    const struct glbp_table *table;
    enum glbp_entry_mode mode;
    const char *label;
    bool skips_reserve; /* the unhealthy gateways of panic mode do not count as in rotation */
};

void glbp_entry_view_block(enum glbp_entry_obstacle obstacle, struct glbp_entry_view *ret)
{
    memset(ret, 0, SCALARS_SIZE);
    ret->obstacle = obstacle;
    ret->rotation.n = 0;
    ret->failing.n = 0;
    ret->listed.n = 0;
}

void glbp_entry_view_copy(const struct glbp_entry_view *view, struct glbp_entry_view *ret)
{
    memcpy(ret, view, SCALARS_SIZE);
    glbp_values_copy(&view->rotation, &ret->rotation);
    glbp_values_copy(&view->failing, &ret->failing);
    glbp_values_copy(&view->listed, &ret->listed);
}

const char *glbp_entry_obstacle_text(enum glbp_entry_obstacle obstacle)
{
    static const char *const texts[] = {
        [GLBP_OBSTACLE_NONE] = "",
        [GLBP_OBSTACLE_NO_AGENT] = "the agent is not reachable",
        [GLBP_OBSTACLE_STARTING] = "the agent has just started",
        [GLBP_OBSTACLE_STALE] = "the pool is out of date",
        [GLBP_OBSTACLE_UNLISTED] = "this host is not in the pool",
        [GLBP_OBSTACLE_NO_LABEL] = "this host lacks the label",
        [GLBP_OBSTACLE_EMPTY] = "no gateway that the entry could name is in rotation",
    };
    return texts[obstacle];
}

/* ---- building ---- */

/* Finds the value in "name=value,...". Returns false if there is no valid one. */
static bool find_value(const struct selection *selection, const char *labels, char *ret)
{
    if (selection->mode == GLBP_ENTRY_SELF) {
        (void)snprintf(ret, GLBP_VALUE_SIZE, "in");
        return true;
    }
    struct glbp_label_span label;
    if (!glbp_labels_find(labels, selection->label, &label))
        return false;
    (void)snprintf(ret, GLBP_VALUE_SIZE, "%.*s", (int)label.value_len, label.value);
    return glbp_values_is_valid(ret, label.value_len);
}

static bool is_in_rotation(const struct selection *selection, const struct glbp_gateway *gateway)
{
    return glbp_pool_weight(selection->table, gateway) > 0 &&
           !(selection->skips_reserve && glbp_pool_is_reserve(gateway));
}

static bool has_healthy_candidate(const struct selection *selection)
{
    char value[GLBP_VALUE_SIZE];
    for (size_t i = 0; i < selection->table->n; i++) {
        const struct glbp_gateway *gateway = &selection->table->gateways[i];
        if (glbp_pool_weight(selection->table, gateway) > 0 && !glbp_pool_is_reserve(gateway) &&
            find_value(selection, gateway->labels, value))
            return true;
    }
    return false;
}

/* The order of the line (rule E3): a host with a lower number is ahead. */
static uint32_t position(const struct selection *selection, const struct glbp_gateway *gateway)
{
    uint32_t tier = (gateway->agent == GLBP_AGENT_LIVE ? 0U : 2U) +
                    (is_in_rotation(selection, gateway) ? 0U : 1U);
    return tier * (GLBP_MEMBERS_MAX + 1) + gateway->slot;
}

static enum glbp_entry_standing standing_of(const struct glbp_table *table)
{
    if ((table->head.flags & GLBP_HEAD_LONE) != 0)
        return GLBP_STANDING_LONE;
    if (glbp_quorum_is_minority(table))
        return GLBP_STANDING_MINORITY;
    return glbp_quorum_holds(table) ? GLBP_STANDING_QUORUM : GLBP_STANDING_HALF;
}

/* A host that replaces a dead one may have its value, so only live hosts can share one. */
static void list_values(const struct selection *selection, bool live, struct glbp_entry_view *ret)
{
    char value[GLBP_VALUE_SIZE];
    for (size_t i = 0; i < selection->table->n; i++) {
        const struct glbp_gateway *gateway = &selection->table->gateways[i];
        if ((gateway->agent == GLBP_AGENT_LIVE) != live ||
            !find_value(selection, gateway->labels, value))
            continue;
        if (live && glbp_values_has(&ret->listed, value))
            memcpy(ret->shared, value, strlen(value) + 1);
        (void)glbp_values_add(&ret->listed, value);
    }
}

bool glbp_entry_reports_gone(const struct glbp_report *report)
{
    return !glbp_has_flag(report, GLBP_FLAG_HEALTHY) &&
           glbp_grace_from_hello(report->flags) == GLBP_GRACE_NONE;
}

/* Rule E11. With --self, only this host's own gateway counts. */
static void list_failing(const struct selection *selection, const bool *gone,
                         const struct glbp_gateway *self, struct glbp_entry_view *ret)
{
    char value[GLBP_VALUE_SIZE];
    for (size_t i = 0; i < selection->table->n; i++) {
        const struct glbp_gateway *gateway = &selection->table->gateways[i];
        bool counts = selection->mode != GLBP_ENTRY_SELF || gateway == self;
        bool may_recover = gateway->agent == GLBP_AGENT_LIVE && !gone[i] &&
                           (gateway->reported_flags & GLBP_FLAG_DRAINING) == 0;
        if (!counts || !may_recover || is_in_rotation(selection, gateway) ||
            !find_value(selection, gateway->labels, value))
            continue;
        (void)glbp_values_add(&ret->failing, value);
        if ((gateway->reported_flags & GLBP_FLAG_UNCHECKED) != 0)
            ret->health_known = false;
    }
}

static void line_up(const struct selection *selection, const struct glbp_gateway *self,
                    struct glbp_entry_view *ret)
{
    uint32_t first = UINT32_MAX;
    char value[GLBP_VALUE_SIZE];
    for (size_t i = 0; i < selection->table->n; i++) {
        const struct glbp_gateway *gateway = &selection->table->gateways[i];
        if (!find_value(selection, gateway->labels, value)) {
            if (glbp_pool_weight(selection->table, gateway) > 0)
                memcpy(ret->unlabelled, gateway->node, sizeof(ret->unlabelled));
            continue;
        }
        uint32_t own = position(selection, gateway);
        ret->hosts_ahead += gateway->agent == GLBP_AGENT_LIVE && own < position(selection, self);
        if (!is_in_rotation(selection, gateway))
            continue;
        (void)glbp_values_add(&ret->rotation, value);
        if (own < first) {
            first = own;
            memcpy(ret->first, value, strlen(value) + 1);
        }
    }
}

static enum glbp_entry_obstacle find_obstacle(const struct glbp_entry_source *source,
                                              const struct selection *selection, char *ret_own)
{
    if (!find_value(selection, source->labels, ret_own))
        return GLBP_OBSTACLE_NO_LABEL;
    if (source->uptime_ms < GLBP_ENTRY_STARTUP_MS)
        return GLBP_OBSTACLE_STARTING;
    if (source->pool_age_ms > 2 * (uint64_t)source->table->head.hold_ms)
        return GLBP_OBSTACLE_STALE;
    const struct glbp_gateway *self = glbp_pool_find(source->table, source->node);
    if (self == NULL || !find_value(selection, self->labels, ret_own))
        return GLBP_OBSTACLE_UNLISTED;
    return GLBP_OBSTACLE_NONE;
}

void glbp_entry_view_build(const struct glbp_entry_source *source, enum glbp_entry_mode mode,
                           const char *label, struct glbp_entry_view *ret)
{
    struct selection selection = {.table = source->table, .mode = mode, .label = label};
    char own[GLBP_VALUE_SIZE];
    glbp_entry_view_block(find_obstacle(source, &selection, own), ret);
    if (ret->obstacle != GLBP_OBSTACLE_NONE)
        return;

    /* Panic mode spreads the load, which an entry with a single holder cannot do. */
    selection.skips_reserve = mode == GLBP_ENTRY_ONE && has_healthy_candidate(&selection);
    const struct glbp_gateway *self = glbp_pool_find(source->table, source->node);
    line_up(&selection, self, ret);
    if (ret->rotation.n == 0) {
        glbp_entry_view_block(GLBP_OBSTACLE_EMPTY, ret);
        return;
    }

    memcpy(ret->own, own, strlen(own) + 1);
    ret->standing = standing_of(source->table);
    ret->hello_ms = source->hello_ms;
    ret->drain = source->drain;
    ret->in_rotation = is_in_rotation(&selection, self);
    ret->health_known = selection.skips_reserve;
    list_failing(&selection, source->gone, self, ret);

    if (mode == GLBP_ENTRY_SELF) {
        ret->rotation.n = 0;
        (void)glbp_values_add(&ret->rotation, ret->in_rotation ? "in" : "out");
    } else {
        list_values(&selection, true, ret);
        list_values(&selection, false, ret);
    }
}

/* ---- JSON ---- */

/* To keep the response short, values that `sent` has in rotation or as failing are left out. `sent`
 * may be NULL. */
static json_t *encode_values(const struct glbp_values *values, const struct glbp_entry_view *sent)
{
    json_t *array = json_array();
    for (size_t i = 0; i < values->n; i++) {
        if (sent != NULL && (glbp_values_has(&sent->rotation, values->items[i]) ||
                             glbp_values_has(&sent->failing, values->items[i])))
            continue;
        if (json_array_append_new(array, json_string(values->items[i])) != 0) {
            json_decref(array);
            return NULL;
        }
    }
    return array;
}

json_t *glbp_entry_view_encode(const struct glbp_entry_view *view)
{
    struct glbp_fields fields;
    glbp_fields_init(&fields);
    glbp_fields_uint(&fields, "obstacle", view->obstacle);
    glbp_fields_uint(&fields, "standing", view->standing);
    glbp_fields_uint(&fields, "hosts_ahead", view->hosts_ahead);
    glbp_fields_uint(&fields, "hello_ms", view->hello_ms);
    glbp_fields_uint(&fields, "drain", view->drain);
    glbp_fields_bool(&fields, "in_rotation", view->in_rotation);
    glbp_fields_bool(&fields, "health_known", view->health_known);
    glbp_fields_text(&fields, "own", view->own);
    glbp_fields_text(&fields, "first", view->first);
    glbp_fields_text(&fields, "unlabelled", view->unlabelled);
    glbp_fields_json(&fields, "rotation", encode_values(&view->rotation, NULL));
    glbp_fields_json(&fields, "failing", encode_values(&view->failing, NULL));
    glbp_fields_json(&fields, "others", encode_values(&view->listed, view));
    return glbp_fields_done(&fields);
}

static bool decode_values(const json_t *array, struct glbp_values *values)
{
    const json_t *item;
    size_t i;
    json_array_foreach(array, i, item)
    {
        const char *value = json_string_value(item);
        if (!glbp_values_is_valid(value, json_string_length(item)) ||
            !glbp_values_add(values, value))
            return false;
    }
    return json_is_array(array);
}

bool glbp_entry_view_decode(json_t *json, struct glbp_entry_view *ret)
{
    int obstacle, standing, hosts_ahead, hello_ms, in_rotation;
    json_int_t drain;
    const char *own, *first, *unlabelled;
    json_t *rotation, *failing, *others;
    if (json_unpack(json, "{si si si si sI sb ss ss ss so so so}", "obstacle", &obstacle,
                    "standing", &standing, "hosts_ahead", &hosts_ahead, "hello_ms", &hello_ms,
                    "drain", &drain, "in_rotation", &in_rotation, "own", &own, "first", &first,
                    "unlabelled", &unlabelled, "rotation", &rotation, "failing", &failing, "others",
                    &others) != 0 ||
        obstacle < 0 || obstacle > GLBP_OBSTACLE_EMPTY || standing < 0 ||
        standing > GLBP_STANDING_QUORUM || hosts_ahead < 0 || hello_ms < 0 || drain < 0)
        return false;

    glbp_entry_view_block((enum glbp_entry_obstacle)obstacle, ret);
    if (ret->obstacle != GLBP_OBSTACLE_NONE)
        return true;

    ret->standing = (enum glbp_entry_standing)standing;
    ret->hosts_ahead = (uint32_t)hosts_ahead;
    ret->hello_ms = (uint32_t)hello_ms;
    ret->drain = (uint64_t)drain;
    ret->in_rotation = in_rotation != 0;
    ret->health_known = json_is_true(json_object_get(json, "health_known"));
    (void)snprintf(ret->own, sizeof(ret->own), "%s", own);
    (void)snprintf(ret->first, sizeof(ret->first), "%s", first);
    (void)snprintf(ret->unlabelled, sizeof(ret->unlabelled), "%s", unlabelled);

    return glbp_values_is_valid(own, strlen(own)) && glbp_values_is_valid(first, strlen(first)) &&
           decode_values(rotation, &ret->rotation) && ret->rotation.n > 0 &&
           decode_values(failing, &ret->failing) && decode_values(rotation, &ret->listed) &&
           decode_values(failing, &ret->listed) && decode_values(others, &ret->listed);
}
