/* scenario: histories that are written down, for rules that chance seldom tries.
 *
 * Each runs against sound nodes, which must pass, and against nodes that break one rule, which must
 * be caught. */
#ifndef TESTS_SIM_SCENARIO_H
#define TESTS_SIM_SCENARIO_H

#include "tests/sim/sim.h"

/* Looks at each message between nodes when it is sent; true: it never arrives. */
struct sim_filter {
    bool (*drops)(void *arg, struct sim *sim, unsigned from, unsigned to,
                  const struct wire_msg *msg);
    void *arg;
};

struct scenario {
    const char *name;
    unsigned nodes;
    /* Plays it; what it sees that must not be, it tells check_violation(). */
    void (*play)(struct sim *sim);
};

extern const struct scenario scenarios[];
extern const size_t scenario_count;

/* NULL: none of that name. */
const struct scenario *scenario_find(const char *name);

/* Plays one with the seed, mutation, faults and trace of `options`. Returns how many violations
 * there were; `hash` gets that of its events. */
unsigned scenario_play(const struct scenario *scenario, const struct sim_options *options,
                       uint64_t *hash);

/* ---- for those who write one ----------------------------------------------------------------- */

void scenario_wait(struct sim *sim, uint64_t us);

/* Goes on until it is so. Else, after the limit, says which scenario went another way than it was
 * meant to. */
typedef bool scenario_fn(struct sim *sim, void *arg);
bool scenario_until(struct sim *sim, scenario_fn *fn, void *arg, uint64_t limit_us,
                    const char *what);

/* Boots all, lets them meet, and submits an evaluation of one project at a node. */
struct sim_eval *scenario_begin(struct sim *sim, unsigned at);

/* Makes, and does not submit, an evaluation of one repository that exists and needs a secret. */
struct sim_eval *scenario_make_git(struct sim *sim);

/* Kills a node, which never returns. */
void scenario_lose_node(struct sim *sim, unsigned node);

/* Cuts all paths from and to a node. */
void scenario_cut_off(struct sim *sim, unsigned node);

/* Delivers a DELTA to node `to` at once, as if node `from` had sent it. */
void scenario_bring(struct sim *sim, unsigned to, unsigned from, const struct delta *delta);

/* All goes well from here on: the rest is for the checker of the second phase. */
void scenario_end(struct sim *sim);

/* The document as a node has it durable; NULL: it has none. */
const struct doc *scenario_doc(const struct sim *sim, unsigned node, const struct sim_eval *eval);

void play_past(struct sim *sim);
void play_rolling(struct sim *sim);
void play_repair(struct sim *sim);
void play_two_leave(struct sim *sim);
void play_broken_link(struct sim *sim);
void play_heir(struct sim *sim);
void play_same_address(struct sim *sim);
void play_expired(struct sim *sim);
void play_promise(struct sim *sim);
void play_adoption(struct sim *sim);
void play_preread(struct sim *sim);
void play_resend(struct sim *sim);
void play_unsent(struct sim *sim);
void play_cloner(struct sim *sim);
void play_bundle(struct sim *sim);
void play_commits(struct sim *sim);
void play_overtaken(struct sim *sim);
void play_overtaken_whole(struct sim *sim);
void play_unwanted(struct sim *sim);
void play_reader(struct sim *sim);
void play_stranger(struct sim *sim);
void play_address(struct sim *sim);
void play_successor(struct sim *sim);
void play_half(struct sim *sim);
void play_renamed(struct sim *sim);
void play_borrowed(struct sim *sim);
void play_orphan(struct sim *sim);
void play_late_upload(struct sim *sim);
void play_lost_result(struct sim *sim);
void play_lost_and_repeated(struct sim *sim);
void play_lost_seal(struct sim *sim);
void play_lost_log(struct sim *sim);
void play_minority(struct sim *sim);
void play_twins(struct sim *sim);
void play_twins_meet(struct sim *sim);
void play_quarantined(struct sim *sim);
void play_vanished_down(struct sim *sim);
void play_vanished_up(struct sim *sim);
void play_batches(struct sim *sim);
void play_losses(struct sim *sim);
void play_failing_worker(struct sim *sim);
void play_plans(struct sim *sim);
void play_late_plan(struct sim *sim);
void play_needless(struct sim *sim);
void play_vain(struct sim *sim);
void play_assignment(struct sim *sim);
void play_frozen_home(struct sim *sim);
void play_cut_home(struct sim *sim);
void play_no_index(struct sim *sim);
void play_no_index_for_long(struct sim *sim);
void play_failed_plan(struct sim *sim);
void play_refresh(struct sim *sim);
void play_silent_peers(struct sim *sim);
void play_stopped(struct sim *sim);
void play_retired(struct sim *sim);
void play_least_loaded(struct sim *sim);
void play_bond(struct sim *sim);
void play_short_loss(struct sim *sim);
void play_long_loss(struct sim *sim);
void play_long_suite(struct sim *sim);
void play_only_helpers(struct sim *sim);
void play_slow_preparation(struct sim *sim);
void play_first_upload(struct sim *sim);
void play_hanging_suite(struct sim *sim);
void play_slow_installation(struct sim *sim);
void play_replicas_missing(struct sim *sim);
void play_replicas_retired(struct sim *sim);
void play_cancelled_without_replicas(struct sim *sim);

#endif
