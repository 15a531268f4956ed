/* A format 1 table is [stamp, head, [member …, slot …]]:
 *
 *   member  [0, node, address, port, url, weight, agent state, agent url]
 *   slot    [number, owner, forwarder, share, latency_us, state, remaining_ms]
 *
 * A member's weight was divided among the slots that it forwarded, its own or those of failed
 * members. Each member becomes one gateway, with the number of the slot that it owned and the state
 * of those that it forwarded. One that forwarded none received no traffic, and becomes down. */
#include "proto/wire/table_v1.h"

#include <string.h>

#include "proto/err.h"
#include "proto/wire/field.h"

#define MEMBER_FIELDS 8
#define SLOT_FIELDS   7

/* Slot states up to GLBP_GATEWAY_DRAINING equal the gateway states. Retiring and down follow. */
#define SLOT_DOWN 4

static void read_member(struct glbp_mp *mp, struct glbp_table *table)
{
    struct glbp_gateway gateway = {.state = GLBP_GATEWAY_DOWN};
    glbp_field_read_name(mp, gateway.node);
    glbp_field_read_addr(mp, &gateway.addr);
    glbp_field_read_url(mp, 1, gateway.url);
    gateway.weight = (uint32_t)glbp_mp_uint(mp, 0, GLBP_WEIGHT_MAX);
    gateway.agent = (enum glbp_agent_state)glbp_mp_uint(mp, GLBP_AGENT_LOST, GLBP_AGENT_LIVE);
    glbp_field_read_url(mp, 0, gateway.agent_url);
    bool ascends = table->n == 0 || strcmp(table->gateways[table->n - 1].node, gateway.node) < 0;
    if (ascends && table->n < GLBP_MEMBERS_MAX)
        table->gateways[table->n++] = gateway;
    else
        glbp_mp_fail(mp, GLBP_REJECT_ORDER);
}

/* Reads a node name. NULL: it is empty, or no longer a member. */
static struct glbp_gateway *read_reference(struct glbp_mp *mp, struct glbp_table *table)
{
    char node[GLBP_NODE_SIZE] = "";
    glbp_field_read_optional_name(mp, node);
    for (size_t i = 0; i < table->n; i++)
        if (strcmp(table->gateways[i].node, node) == 0)
            return &table->gateways[i];
    return NULL;
}

static void read_slot(struct glbp_mp *mp, uint32_t slot, bool *taken, struct glbp_table *table)
{
    struct glbp_gateway *owner = read_reference(mp, table);
    struct glbp_gateway *forwarder = read_reference(mp, table);
    glbp_mp_skip(mp); /* share */
    uint32_t latency_us = (uint32_t)glbp_mp_uint(mp, 0, UINT32_MAX);
    uint8_t state = (uint8_t)glbp_mp_uint(mp, 0, SLOT_DOWN);
    glbp_mp_skip(mp); /* remaining_ms */
    if (owner != NULL && owner->slot == 0 && !taken[slot]) {
        owner->slot = slot;
        taken[slot] = true;
    }
    if (forwarder == NULL || state > GLBP_GATEWAY_DRAINING)
        return;
    forwarder->state = state;
    forwarder->latency_us = latency_us;
    forwarder->reported_flags = GLBP_FLAG_HEALTHY;
    if (state == GLBP_GATEWAY_DRAINING)
        forwarder->reported_flags |= GLBP_FLAG_DRAINING;
}

/* Members beyond max_forwarders owned no slot. */
static void assign_free_slots(const bool *taken, struct glbp_table *table)
{
    uint32_t slot = 1;
    for (size_t i = 0; i < table->n; i++) {
        if (table->gateways[i].slot != 0)
            continue;
        while (taken[slot])
            slot++;
        table->gateways[i].slot = slot++;
    }
}

int glbp_table_read_v1(const uint8_t *buf, size_t len, struct glbp_table *ret)
{
    bool taken[GLBP_MEMBERS_MAX + 1] = {false};
    struct glbp_mp mp;
    glbp_mp_init(&mp, buf, len, 0);
    uint32_t parts = glbp_mp_array(&mp, 3);
    glbp_field_read_stamp(&mp, &ret->stamp);
    glbp_field_read_head(&mp, &ret->head);

    ret->n = 0;
    for (uint32_t n = glbp_mp_array(&mp, 0); n > 0 && mp.error == GLBP_ACCEPTED; n--) {
        uint32_t fields = glbp_mp_array(&mp, 1);
        uint32_t slot = (uint32_t)glbp_mp_uint(&mp, 0, GLBP_MEMBERS_MAX);
        if (fields != (slot == 0 ? MEMBER_FIELDS : SLOT_FIELDS))
            return GLBP_E_CORRUPT;
        if (slot == 0)
            read_member(&mp, ret);
        else
            read_slot(&mp, slot, taken, ret);
        glbp_mp_close(&mp, 0);
    }

    if (parts != 3 || mp.error != GLBP_ACCEPTED || glbp_cursor_left(&mp.in) > 0)
        return GLBP_E_CORRUPT;
    assign_free_slots(taken, ret);
    return 0;
}
