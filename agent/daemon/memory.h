/* The memory of the process itself. */
#ifndef GLBP_MEMORY_H
#define GLBP_MEMORY_H

/* Gives back what only the start needed: free heap, and the pages of programs and libraries that
 * were mapped for it. What is needed again comes back out of the page cache by itself. */
void glbp_memory_end_start(void);

#endif
