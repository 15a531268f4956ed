/* Notes on the programs that have the site's ports on this host, where they defeat the handover. */
#ifndef GLBP_DOCTOR_FRONT_H
#define GLBP_DOCTOR_FRONT_H

#include <jansson.h>

/* Whether a program other than nginx is known to accept the connections of the group's users. */
bool glbp_doctor_front_is_not_nginx(const json_t *group);

/* Adds a note if they are accepted by another program than the nginx that `handover` reloads. */
void glbp_doctor_front_tcp(json_t *notes, const json_t *handover, const json_t *group);

/* Adds a note if a virtual address seems to serve HTTP/3. */
void glbp_doctor_front_udp(json_t *notes, const json_t *group);

#endif
