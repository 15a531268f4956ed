/* A host's simulated state file. Its table goes through the real encoder and decoder. */
#include <string.h>

#include "tests/protocol/sim/mem.h"
#include "tests/protocol/sim/world.h"

void sim_disk_save(struct sim_host *host)
{
    struct sim_disk *disk = &host->disk;
    const struct glbp_table *table = glbp_group_table(host->group);
    struct glbp_group_status status;
    size_t size = glbp_table_size(table->n);
    glbp_group_status(host->group, &status);
    disk->present = true;
    disk->incarnation = status.incarnation;
    disk->term = status.term;
    disk->commands = status.commands;
    host->disk_due = false;
    if (table->stamp.term == 0 || glbp_stamp_cmp(&disk->stamp, &table->stamp) == 0)
        return;
    disk->stamp = table->stamp;
    if (size > disk->table_cap) {
        disk->table = sim_realloc(disk->table, size);
        disk->table_cap = size;
    }
    int len = glbp_table_pack(table, disk->table, size);
    if (len < 0)
        sim_fail(host->world, "%s: its table does not pack: %s", host->label, glbp_strerror(len));
    disk->table_len = (size_t)len;
}

bool sim_disk_table(const struct sim_host *host, struct glbp_table *ret)
{
    const struct sim_disk *disk = &host->disk;
    size_t cap = host->config.max_members;
    *ret = (struct glbp_table){};
    if (disk->table_len == 0)
        return false;
    ret->gateways = sim_alloc(cap * sizeof(ret->gateways[0]));
    return glbp_table_read(disk->table, disk->table_len, cap, ret) == 0;
}

void sim_disk_wipe(struct sim_host *host)
{
    sim_free(host->disk.table);
    host->disk = (struct sim_disk){};
}
