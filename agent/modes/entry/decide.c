/* The decisions of a runner: what the entry should be, when to read it, and when to write it. */
#include "agent/modes/entry/decide.h"

#include <sys/param.h>

#include "proto/core.h"
#include "proto/err.h"

#define FIRST_RETRY_MS 1000
#define MINORITY_TURNS 3 /* rule E4 */
#define RIVAL_READS    5 /* rule E5 */
#define CALL_TURNS     3 /* rule E7 */
#define OVERDUE_TURNS  3 /* rule E10 */

uint32_t glbp_entry_call_limit_ms(const struct glbp_entry_options *options)
{
    return CALL_TURNS * options->turn_ms;
}

/* When the first turn begins (rules E3 and E11). The entry must be wrong. */
static uint64_t first_turn_ms(const struct glbp_entry *entry)
{
    return entry->wrong_since_ms + (entry->in_grace ? GLBP_GRACE_MS : 0);
}

bool glbp_entry_is_overdue(const struct glbp_entry *entry, uint64_t now_ms)
{
    return entry->reading == GLBP_READING_WRONG && entry->wrong_since_ms != GLBP_NEVER_MS &&
           now_ms >= first_turn_ms(entry) + OVERDUE_TURNS * (uint64_t)entry->options.turn_ms;
}

/* ---- when to read (rule E7) ---- */

static void reset_idle_pause(struct glbp_entry *entry)
{
    entry->idle_ms = MIN(entry->options.turn_ms, entry->options.every_ms);
}

static void read_at_once(struct glbp_entry *entry)
{
    entry->due_ms = 0;
    entry->retry_ms = FIRST_RETRY_MS;
    reset_idle_pause(entry);
}

static void read_after_idle_pause(struct glbp_entry *entry, uint64_t now_ms)
{
    entry->due_ms = now_ms + entry->idle_ms;
    entry->idle_ms = MIN(2 * entry->idle_ms, entry->options.every_ms);
    entry->retry_ms = FIRST_RETRY_MS;
}

static void read_after_retry_pause(struct glbp_entry *entry, uint64_t now_ms, uint64_t latest_ms)
{
    entry->due_ms = MIN(now_ms + entry->retry_ms, latest_ms);
    if (entry->due_ms < latest_ms)
        entry->retry_ms = MIN(2 * entry->retry_ms, entry->options.turn_ms);
    reset_idle_pause(entry);
}

void glbp_entry_init(struct glbp_entry *entry, const struct glbp_entry_options *options)
{
    entry->options = *options;
    entry->call = GLBP_CALL_NONE;
    entry->view_changed = false;
    entry->reading = GLBP_READING_UNKNOWN;
    entry->delay = GLBP_DELAY_NONE;
    entry->in_grace = false;
    entry->holder_flaps = false;
    entry->wrong_since_ms = GLBP_NEVER_MS;
    entry->failing_since_ms = GLBP_NEVER_MS;
    entry->reachable_since_ms = GLBP_NEVER_MS;
    entry->write = GLBP_WRITE_NONE;
    entry->written_ms = 0;
    entry->write_unseen = false;
    entry->own_writes_pending = 0;
    entry->own_writes_expire_ms = 0;
    entry->vacated_for = 0;
    entry->have.n = entry->want.n = entry->written.n = 0;
    glbp_entry_view_block(GLBP_OBSTACLE_NO_AGENT, &entry->view);
    read_at_once(entry);
}

void glbp_entry_see(struct glbp_entry *entry, const struct glbp_entry_view *view, uint64_t now_ms)
{
    const struct glbp_entry_view *old = &entry->view;
    bool standing_changed = view->obstacle != old->obstacle || view->standing != old->standing;
    bool moved_up = view->hosts_ahead < old->hosts_ahead && entry->reading == GLBP_READING_WRONG;
    bool grace_may_end = entry->in_grace && !glbp_values_equal(&view->failing, &old->failing);
    if (standing_changed)
        entry->wrong_since_ms = GLBP_NEVER_MS; /* rule E3 */
    if (standing_changed || moved_up || grace_may_end || view->in_rotation != old->in_rotation ||
        view->drain != old->drain || !glbp_values_equal(&view->rotation, &old->rotation)) {
        entry->view_changed = true;
        entry->reachable_since_ms = GLBP_NEVER_MS;
        read_at_once(entry);
    }
    if (view->obstacle != GLBP_OBSTACLE_NONE)
        entry->reading = GLBP_READING_UNKNOWN;
    if (view->in_rotation)
        entry->vacated_for = 0;
    /* Rule E5 is about one partition. */
    if (view->standing == GLBP_STANDING_QUORUM && entry->write == GLBP_WRITE_CONFIRMED)
        entry->write = GLBP_WRITE_NONE;
    glbp_entry_history_note(&entry->history, old, view, now_ms);
    glbp_entry_view_copy(view, &entry->view);
}

uint64_t glbp_entry_deadline_ms(const struct glbp_entry *entry)
{
    if (entry->call != GLBP_CALL_NONE || entry->view.obstacle != GLBP_OBSTACLE_NONE)
        return GLBP_NEVER_MS;
    return entry->view_changed ? 0 : entry->due_ms;
}

bool glbp_entry_poll(struct glbp_entry *entry, uint64_t now_ms)
{
    if (now_ms < glbp_entry_deadline_ms(entry))
        return false;
    entry->call = GLBP_CALL_GET;
    entry->view_changed = false;
    return true;
}

/* ---- what to write (rules E1, E6 and E12) ---- */

static bool has_unlisted_value(const struct glbp_entry *entry)
{
    for (size_t i = 0; i < entry->have.n; i++)
        if (!glbp_values_has(&entry->view.listed, entry->have.items[i]))
            return true;
    return false;
}

static void choose(struct glbp_entry *entry, uint64_t now_ms)
{
    const struct glbp_entry_view *view = &entry->view;
    const struct glbp_values *have = &entry->have;
    if (entry->options.mode == GLBP_ENTRY_ONE) {
        /* Rule E7: if `get` never shows a write, hosts that each named themselves would move the
         * entry for good. */
        const char *successor = view->in_rotation && !entry->write_unseen ? view->own : view->first;

        /* Runners differ in what they remember. Only the first in line acts on it, so that the
         * turns of the others keep their distance (rule E12). */
        const char *refuge =
            glbp_entry_history_refuge(&entry->history, view, have->items[0], now_ms);
        entry->holder_flaps = refuge != NULL && view->hosts_ahead == 0;
        if (entry->holder_flaps)
            successor = refuge;

        bool stays = glbp_values_has(&view->rotation, have->items[0]);
        entry->want.n = 0;
        (void)glbp_values_add(&entry->want, stays ? have->items[0] : successor);
        return;
    }

    glbp_values_copy(&view->rotation, &entry->want);
    /* A value that no gateway has may belong to the one that lacks the label. */
    for (size_t i = 0; view->unlabelled[0] != '\0' && i < have->n; i++)
        if (!glbp_values_has(&view->listed, have->items[i]))
            (void)glbp_values_add(&entry->want, have->items[i]);
}

/* ---- when to write (rules E3 to E7, and E11) ---- */

/* Whether the write would remove a gateway, and only such as may yet recover. */
static bool removes_only_failing(const struct glbp_entry *entry)
{
    bool removes = false;
    for (size_t i = 0; i < entry->have.n; i++) {
        if (glbp_values_has(&entry->want, entry->have.items[i]))
            continue;
        if (!glbp_values_has(&entry->view.failing, entry->have.items[i]))
            return false;
        removes = true;
    }
    return removes;
}

struct earliest {
    uint64_t at_ms;
    enum glbp_entry_delay delay;
};

static void not_before(struct earliest *earliest, uint64_t at_ms, enum glbp_entry_delay delay)
{
    if (at_ms > earliest->at_ms)
        *earliest = (struct earliest){.at_ms = at_ms, .delay = delay};
}

static struct earliest earliest_write(const struct glbp_entry *entry, uint64_t now_ms)
{
    const struct glbp_entry_view *view = &entry->view;
    uint64_t turn_ms = entry->options.turn_ms;
    struct earliest earliest = {.at_ms = now_ms, .delay = GLBP_DELAY_NONE};
    bool repeats = glbp_values_equal(&entry->want, &entry->written);
    if (repeats && entry->write == GLBP_WRITE_ACCEPTED)
        not_before(&earliest, entry->written_ms + turn_ms, GLBP_DELAY_PROVIDER);
    if (entry->options.mode == GLBP_ENTRY_ONE && entry->write_unseen && !repeats &&
        glbp_values_has(&view->rotation, entry->written.items[0]))
        not_before(&earliest, entry->written_ms + CALL_TURNS * turn_ms, GLBP_DELAY_PROVIDER);
    if (entry->in_grace)
        not_before(&earliest, first_turn_ms(entry), GLBP_DELAY_GRACE);
    if (entry->options.mode == GLBP_ENTRY_SELF)
        return earliest; /* no other host writes this entry */

    uint64_t own_turn_ms = first_turn_ms(entry) + view->hosts_ahead * turn_ms;
    not_before(&earliest, own_turn_ms, GLBP_DELAY_TURN);
    if (view->standing <= GLBP_STANDING_MINORITY)
        not_before(&earliest, own_turn_ms + MINORITY_TURNS * turn_ms, GLBP_DELAY_MINORITY);
    if (view->standing != GLBP_STANDING_QUORUM) {
        not_before(&earliest, entry->reachable_since_ms + 2 * (uint64_t)view->hello_ms,
                   GLBP_DELAY_SECOND_READ);
        if (repeats && entry->write == GLBP_WRITE_CONFIRMED)
            not_before(&earliest,
                       entry->written_ms + RIVAL_READS * (uint64_t)entry->options.every_ms,
                       GLBP_DELAY_RIVAL);
    }
    if (view->standing == GLBP_STANDING_LONE && has_unlisted_value(entry))
        not_before(&earliest, GLBP_NEVER_MS, GLBP_DELAY_LONE);
    if (entry->options.mode == GLBP_ENTRY_ONE && view->unlabelled[0] != '\0' &&
        has_unlisted_value(entry))
        not_before(&earliest, GLBP_NEVER_MS, GLBP_DELAY_UNLABELLED);
    return earliest;
}

/* ---- results ---- */

/* A write that seemed to fail may have taken effect too. */
static void confirm_write(struct glbp_entry *entry)
{
    if ((entry->write != GLBP_WRITE_ACCEPTED && entry->write != GLBP_WRITE_FAILED) ||
        !glbp_values_equal(&entry->have, &entry->written))
        return;
    entry->write = GLBP_WRITE_CONFIRMED;
    if (entry->own_writes_pending > 0 && glbp_values_has(&entry->written, entry->view.own))
        entry->own_writes_pending--;
}

/* Rule E9. A slow provider may yet carry out a write that this host made before its drain. */
static void note_vacancy(struct glbp_entry *entry, uint64_t now_ms)
{
    const struct glbp_entry_view *view = &entry->view;
    if (now_ms >= entry->own_writes_expire_ms)
        entry->own_writes_pending = 0;
    if (view->in_rotation || glbp_values_has(&entry->have, view->own) ||
        entry->own_writes_pending > 0)
        entry->vacated_for = 0;
    else if (!entry->view_changed)
        entry->vacated_for = view->drain;
}

/* Rule E3. Time without a read does not count, or all hosts would write as soon as an API is back.
 * A changed entry shows that another host is at work, so the turns start again. They also do so
 * when a grace period is cut short. */
static void note_wrong(struct glbp_entry *entry, bool restarts, uint64_t now_ms)
{
    if (entry->wrong_since_ms == GLBP_NEVER_MS || restarts)
        entry->wrong_since_ms = now_ms;
    else if (entry->failing_since_ms != GLBP_NEVER_MS)
        entry->wrong_since_ms += now_ms - entry->failing_since_ms;
}

static void take_values(struct glbp_entry *entry, const struct glbp_values *have, uint64_t now_ms)
{
    bool entry_changed = !glbp_values_equal(have, &entry->have);
    glbp_values_copy(have, &entry->have);
    confirm_write(entry);
    entry->write_unseen &= !entry_changed;
    choose(entry, now_ms);
    bool was_in_grace = entry->in_grace;
    entry->in_grace = removes_only_failing(entry) && !entry->holder_flaps;
    note_vacancy(entry, now_ms);
    if (glbp_values_equal(have, &entry->want)) {
        entry->reading = GLBP_READING_RIGHT;
        entry->write_unseen = false;
        entry->wrong_since_ms = GLBP_NEVER_MS;
    } else {
        entry->reading = GLBP_READING_WRONG;
        note_wrong(entry, entry_changed || (was_in_grace && !entry->in_grace), now_ms);
    }
    entry->failing_since_ms = GLBP_NEVER_MS;
    entry->reachable_since_ms = MIN(entry->reachable_since_ms, now_ms);
}

bool glbp_entry_read(struct glbp_entry *entry, const struct glbp_values *have, uint64_t now_ms)
{
    GLBP_ASSERT(entry->call == GLBP_CALL_GET);
    GLBP_ASSERT(have == NULL || have->n == 1 || entry->options.mode == GLBP_ENTRY_ALL);

    entry->call = GLBP_CALL_NONE;
    entry->delay = GLBP_DELAY_NONE;
    if (have == NULL || entry->view.obstacle != GLBP_OBSTACLE_NONE) {
        entry->reading = GLBP_READING_UNKNOWN;
        entry->failing_since_ms = MIN(entry->failing_since_ms, now_ms);
        entry->reachable_since_ms = GLBP_NEVER_MS;
        read_after_retry_pause(entry, now_ms, GLBP_NEVER_MS);
        return false;
    }

    take_values(entry, have, now_ms);
    if (entry->reading == GLBP_READING_RIGHT) {
        read_after_idle_pause(entry, now_ms);
        if (entry->own_writes_pending > 0)
            entry->due_ms = MIN(entry->due_ms, entry->own_writes_expire_ms);
        return false;
    }

    struct earliest earliest = earliest_write(entry, now_ms);
    entry->delay = earliest.delay;
    if (earliest.delay != GLBP_DELAY_NONE) {
        read_after_retry_pause(entry, now_ms, earliest.at_ms);
        return false;
    }

    entry->call = GLBP_CALL_SET;
    entry->view_changed = false; /* the write acts on the newest view */
    glbp_values_copy(&entry->want, &entry->written);
    if (glbp_values_has(&entry->written, entry->view.own)) {
        entry->own_writes_pending++;
        entry->own_writes_expire_ms = GLBP_NEVER_MS; /* until this call ends */
    }
    return true;
}

void glbp_entry_wrote(struct glbp_entry *entry, bool succeeded, uint64_t now_ms)
{
    GLBP_ASSERT(entry->call == GLBP_CALL_SET);
    entry->call = GLBP_CALL_NONE;
    entry->write = succeeded ? GLBP_WRITE_ACCEPTED : GLBP_WRITE_FAILED;
    entry->written_ms = now_ms;
    entry->write_unseen |= succeeded;
    if (entry->own_writes_expire_ms == GLBP_NEVER_MS)
        entry->own_writes_expire_ms = now_ms + glbp_entry_call_limit_ms(&entry->options);
    if (succeeded)
        entry->retry_ms = FIRST_RETRY_MS;
    read_after_retry_pause(entry, now_ms, GLBP_NEVER_MS);
}
