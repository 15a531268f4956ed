/* Creates, reconfigures and shuts down the parts of the checks thread. */
#include "agent/check/worker.h"

#include "proto/err.h"

int glbp_worker_init(struct glbp_worker *worker, const struct glbp_checks_callbacks *callbacks)
{
    int result = uv_loop_init(&worker->loop);
    if (result != 0)
        return result;
    worker->callbacks = *callbacks;
    result = glbp_curl_loop_init(&worker->transfers, &worker->loop, &worker->resolver);
    if (result != 0)
        goto err_loop;
    result = glbp_jobs_new(&worker->loop, NULL, &worker->jobs);
    if (result != 0)
        goto err_web;
    glbp_request_setup(&worker->transfers);
    glbp_resolver_init(&worker->resolver, worker->jobs);
    glbp_health_monitor_init(&worker->monitor, &worker->transfers, worker->jobs,
                             &worker->callbacks);
    glbp_prober_init(&worker->prober, &worker->transfers, callbacks->on_probe, callbacks->ctx);
    glbp_peers_init(&worker->peers, &worker->loop, &worker->resolver, &worker->callbacks);
    return 0;

err_web:
    glbp_curl_loop_fini(&worker->transfers);
    uv_run(&worker->loop, UV_RUN_DEFAULT);
err_loop:
    glbp_worker_fini(worker);
    return result;
}

int glbp_worker_apply(struct glbp_worker *worker, const struct glbp_config *config)
{
    int result = glbp_name_cache_apply(&worker->resolver.cache, config);
    if (result != 0)
        return result;
    result = glbp_peers_apply(&worker->peers, config->transport.peers, config->transport.peers_n);
    if (result != 0)
        return result;
    return glbp_health_monitor_apply(&worker->monitor, config);
}

void glbp_worker_close(struct glbp_worker *worker)
{
    /* Close each part before the parts that it depends on. */
    glbp_peers_fini(&worker->peers);
    glbp_prober_fini(&worker->prober);
    glbp_health_monitor_fini(&worker->monitor);
    glbp_curl_loop_fini(&worker->transfers);
    glbp_jobs_close(worker->jobs);
    glbp_resolver_fini(&worker->resolver);
}

void glbp_worker_fini(struct glbp_worker *worker)
{
    int result = uv_loop_close(&worker->loop);
    GLBP_ASSERT(result == 0);
}
