/* The membership of the second of three hosts. The first host is its predecessor, and the home of
 * the only address. */
#ifndef GLBP_TEST_FORWARD_RING_H
#define GLBP_TEST_FORWARD_RING_H

#include "agent/modes/forward/membership.h"
#include "tests/unit/forward/forward_test.h"

/* The grace period with the default check, and with one that needs 10 s to pass again. */
#define GRACE_TICKS         (7000 / GLBP_TICK_MS)
#define PATIENT_GRACE_TICKS (15750 / GLBP_TICK_MS)
#define PATIENT_RECOVERY_MS 10000
#define HANG_GRACE_MS       75000
#define HANG_GRACE_TICKS    ((1500 + HANG_GRACE_MS) / GLBP_TICK_MS) /* after the handover's wait */

enum { NOBODY = 0, FIRST = 1 << 0, THIRD = 1 << 2, BOTH = FIRST | THIRD };

extern struct glbp_addresses addresses;
extern struct glbp_roster roster;
extern struct glbp_membership membership;
extern struct glbp_plan plan;
extern bool forwarders_run;

/* All hosts are healthy, and answer pings. */
void set_up(void);

void publish(const struct glbp_roster *table);

/* Returns the number of rounds of tickles. */
unsigned run_ticks(unsigned ticks, unsigned answering);

/* Each changes a host in the roster, and publishes that. */
void lose(size_t index);
void fail_checks(size_t index, enum glbp_grace grace);
void recover(size_t index);

/* The first host must stay in the ring for exactly that long, and only then lose its clients. */
void expect_grace_left(unsigned ticks);

#define EXPECT(reason, targets_n, ring_size)                                                       \
    do {                                                                                           \
        ck_assert_int_eq(plan.owned[0], reason);                                                   \
        ck_assert_uint_eq(plan.steering.n, targets_n);                                             \
        ck_assert_uint_eq(plan.ring.size, ring_size);                                              \
    } while (0)

#endif
