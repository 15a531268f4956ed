/* Tests that a job completes on the loop, or is dropped once the runner is closed. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "agent/base/job.h"
#include "tests/unit/base/suites.h"

static uv_loop_t loop;
static uv_sem_t gate; /* work() waits here */
static uv_thread_t done_on;
static atomic_int worked, done, dropped;

static void work(struct glbp_job *job)
{
    (void)job;
    uv_sem_wait(&gate);
    atomic_fetch_add(&worked, 1);
}

static void on_done(struct glbp_job *job)
{
    done_on = uv_thread_self();
    atomic_fetch_add(&done, 1);
    glbp_jobs_close(job->jobs);
    free(job);
}

static void on_drop(struct glbp_job *job)
{
    free(job);
    atomic_fetch_add(&dropped, 1);
}

static struct glbp_jobs *begin(void)
{
    struct glbp_job *job = calloc(1, sizeof(*job));
    ck_assert_ptr_nonnull(job);
    job->work = work;
    job->done = on_done;
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    ck_assert_int_eq(uv_sem_init(&gate, 0), 0);
    struct glbp_jobs *jobs;
    ck_assert_int_eq(glbp_jobs_new(&loop, on_drop, &jobs), 0);
    ck_assert_int_eq(glbp_jobs_run(jobs, job), 0);
    return jobs;
}

START_TEST(job_completes_on_loop_thread)
{
    uv_thread_t self = uv_thread_self();
    begin();
    uv_sem_post(&gate);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    ck_assert_int_eq(atomic_load(&worked), 1);
    ck_assert_int_eq(atomic_load(&done), 1);
    ck_assert_int_eq(atomic_load(&dropped), 0);
    ck_assert(uv_thread_equal(&done_on, &self));
}
END_TEST

/* The loop exits while the job hangs, and the job is dropped when it finishes. */
START_TEST(hanging_job_does_not_block_loop_exit)
{
    glbp_jobs_close(begin());
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    ck_assert_int_eq(atomic_load(&worked), 0);
    uv_sem_post(&gate);
    for (int i = 0; i < 9000 && atomic_load(&dropped) == 0; i++)
        uv_sleep(1);
    ck_assert_int_eq(atomic_load(&worked), 1);
    ck_assert_int_eq(atomic_load(&dropped), 1);
    ck_assert_int_eq(atomic_load(&done), 0);
}
END_TEST

/* The job has finished, but its result is still queued. */
START_TEST(undelivered_job_is_dropped_on_close)
{
    struct glbp_jobs *jobs = begin();
    uv_sem_post(&gate);
    for (int i = 0; i < 9000 && atomic_load(&worked) == 0; i++)
        uv_sleep(1);
    uv_sleep(50);
    glbp_jobs_close(jobs);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    for (int i = 0; i < 9000 && atomic_load(&dropped) == 0; i++)
        uv_sleep(1);
    ck_assert_int_eq(atomic_load(&dropped), 1);
    ck_assert_int_eq(atomic_load(&done), 0);
}
END_TEST

#define JOBS 20

static uv_thread_t worked_on[JOBS];
static int done_n;

static void note_thread(struct glbp_job *job)
{
    (void)job;
    worked_on[done_n] = uv_thread_self();
}

static void begin_again(struct glbp_job *job)
{
    if (++done_n == JOBS) {
        glbp_jobs_close(job->jobs);
        free(job);
        return;
    }
    uv_sleep(5); /* lets the thread become idle */
    ck_assert_int_eq(glbp_jobs_run(job->jobs, job), 0);
}

START_TEST(idle_thread_is_reused)
{
    struct glbp_job *job = calloc(1, sizeof(*job));
    int again = 0;
    job->work = note_thread;
    job->done = begin_again;
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    struct glbp_jobs *jobs;
    ck_assert_int_eq(glbp_jobs_new(&loop, NULL, &jobs), 0);
    ck_assert_int_eq(glbp_jobs_run(jobs, job), 0);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    for (int i = 1; i < JOBS; i++)
        again += uv_thread_equal(&worked_on[i - 1], &worked_on[i]) != 0;
    ck_assert_int_gt(again, JOBS / 2);
}
END_TEST

static pthread_key_t end_key;
static atomic_int ended;

static void count_end(void *value)
{
    (void)value;
    atomic_fetch_add(&ended, 1);
}

static void work_and_watch_end(struct glbp_job *job)
{
    pthread_setspecific(end_key, &ended);
    work(job);
}

/*
 * The job finishes before the close (_i is 0) or after it (_i is 1). A thread can still end just
 * before the close, if another one is idle. That needs two lookups at once, and can only cause a
 * false report in a sanitized build.
 */
START_TEST(close_ends_no_thread)
{
    struct glbp_job *job = calloc(1, sizeof(*job));
    ck_assert_ptr_nonnull(job);
    job->work = work_and_watch_end;
    job->done = on_done;
    ck_assert_int_eq(pthread_key_create(&end_key, count_end), 0);
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    ck_assert_int_eq(uv_sem_init(&gate, 0), 0);
    struct glbp_jobs *jobs;
    ck_assert_int_eq(glbp_jobs_new(&loop, on_drop, &jobs), 0);
    ck_assert_int_eq(glbp_jobs_run(jobs, job), 0);
    if (_i == 1)
        glbp_jobs_close(jobs);
    uv_sem_post(&gate);
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    for (int i = 0; i < 9000 && atomic_load(&dropped) < _i; i++)
        uv_sleep(1);
    ck_assert_int_eq(atomic_load(&dropped), _i);
    uv_sleep(100); /* gives the thread time to end */
    ck_assert_int_eq(atomic_load(&ended), 0);
}
END_TEST

Suite *job_suite(void)
{
    Suite *suite = suite_create("job");
    TCase *tcase = tcase_create("job");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, job_completes_on_loop_thread);
    tcase_add_test(tcase, hanging_job_does_not_block_loop_exit);
    tcase_add_test(tcase, undelivered_job_is_dropped_on_close);
    tcase_add_test(tcase, idle_thread_is_reused);
    tcase_add_loop_test(tcase, close_ends_no_thread, 0, 2);
    suite_add_tcase(suite, tcase);
    return suite;
}
