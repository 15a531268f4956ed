/* The allocator of a simulation. A failure can leave a run at any point through longjmp(), so all
 * blocks are on one list, which sim_free_all() frees. */
#ifndef GLBP_SIM_MEM_H
#define GLBP_SIM_MEM_H

#include <stddef.h>

/* These never return NULL: the program exits when memory runs out. sim_alloc() zeroes the block. */
void *sim_alloc(size_t size);
void *sim_realloc(void *block, size_t size);
void sim_free(void *block);
void sim_free_all(void);

#endif
