/* Joins the three parts of the status page, so that a browser needs only one request. */
#include "agent/http/page.h"

static unsigned char bytes[] = {
#embed "page_start.html" suffix(, )
#embed "timeline.js" suffix(, )
#embed "page_end.html"
};

const struct glbp_body glbp_page = {sizeof bytes, (char *)bytes};
