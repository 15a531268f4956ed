#include "agent/http/budget.h"

void glbp_budget_release(struct glbp_http_charge *charge)
{
    if (charge->bytes == 0)
        return;
    atomic_fetch_sub(charge->total, charge->bytes);
    if (charge->client != NULL)
        atomic_fetch_sub(charge->client, charge->bytes);
    charge->bytes = 0;
}

bool glbp_budget_charge(struct glbp_http_charge *charge, size_t held, atomic_size_t *total,
                        atomic_size_t *client)
{
    size_t bytes = held > GLBP_BUDGET_FREE_BYTES ? held - GLBP_BUDGET_FREE_BYTES : 0;
    if (bytes == charge->bytes && client == charge->client)
        return true;
    glbp_budget_release(charge);
    *charge = (struct glbp_http_charge){.bytes = bytes, .total = total, .client = client};
    if (bytes == 0)
        return true;
    bool fits = atomic_fetch_add(total, bytes) + bytes <= GLBP_BUDGET_TOTAL_BYTES;
    if (client != NULL && atomic_fetch_add(client, bytes) + bytes > GLBP_BUDGET_CLIENT_BYTES)
        fits = false;
    if (!fits)
        glbp_budget_release(charge);
    return fits;
}
