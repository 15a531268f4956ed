/* Decodes key 18, the body of a slice. Internal to proto/wire; message.h has the public part. */
#ifndef GLBP_SLICE_H
#define GLBP_SLICE_H

#include "proto/wire/message.h"
#include "proto/wire/mp.h"

/* Reads [total, first, head, [entry, …]] into those fields of *ret. Validates each entry, and that
 * the names ascend. */
void glbp_slice_read(struct glbp_mp *mp, struct glbp_message *ret);

#endif
