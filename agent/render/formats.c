/* The list of export formats, with the more specific ones first. */
#include "agent/render/formats.h"

#include <stdcountof.h>

extern const struct glbp_format glbp_format_nginx_addresses;
extern const struct glbp_format glbp_format_nginx;
extern const struct glbp_format glbp_format_prometheus;
extern const struct glbp_format glbp_format_consul_passing;
extern const struct glbp_format glbp_format_consul;
extern const struct glbp_format glbp_format_consul_api;
extern const struct glbp_format glbp_format_envoy;

const struct glbp_format *const glbp_formats[] = {
    &glbp_format_nginx_addresses, &glbp_format_nginx,  &glbp_format_prometheus,
    &glbp_format_consul_passing,  &glbp_format_consul, &glbp_format_consul_api,
    &glbp_format_envoy,
};

const size_t glbp_formats_n = countof(glbp_formats);
