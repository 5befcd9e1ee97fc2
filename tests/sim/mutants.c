/* The mutation gate. */
#include "tests/sim/mutants.h"

#include "tests/sim/scenario.h"

#include <inttypes.h>
#include <string.h>

#define SCENARIO_SEEDS 30

/* How a mutation is to be caught: in a mode, or by a scenario, or it only costs time. */
static const struct mutant {
    const char *name;
    enum own_mutation mutation;
    uint32_t swim_faults;
    enum sim_mode mode;
    unsigned budget;      /* seeds; 0: by its scenario alone */
    const char *scenario; /* NULL: none */
    enum balance_fault balance_fault;
    enum parts_fault parts_fault;
} mutants[] = {
    {"ack-before-replicas", .mutation = OWN_ACK_BEFORE_REPLICAS, .mode = SIM_PERM, .budget = 50},
    {"ack-before-fsync", .mutation = OWN_ACK_BEFORE_FSYNC, .mode = SIM_BLACKOUT, .budget = 100},
    {"seal-join-min", .mutation = OWN_SEAL_JOIN_MIN, .mode = SIM_PART, .budget = 300},
    {"no-epoch-bump", .mutation = OWN_NO_EPOCH_BUMP, .mode = SIM_PERM, .budget = 100},
    {"no-quorum", .mutation = OWN_NO_QUORUM, .mode = SIM_PART, .budget = 50},
    {"no-preread-no-grace", .mutation = OWN_NO_PREREAD_NO_GRACE, .mode = SIM_PART,
     .scenario = "preread"},
    {"no-adoption", .mutation = OWN_NO_ADOPTION, .mode = SIM_CRASH, .scenario = "adoption"},
    {"no-promise", .mutation = OWN_NO_PROMISE, .mode = SIM_PART, .scenario = "promise"},
    {"no-resend", .mutation = OWN_NO_RESEND, .mode = SIM_CRASH, .scenario = "resend"},
    {"forget-early", .mutation = OWN_FORGET_EARLY, .mode = SIM_PERM, .budget = 60,
     .scenario = "cloner"},
    {"any-tree", .mutation = OWN_ANY_TREE, .mode = SIM_PART, .scenario = "commits"},
    {"tell-alone", .mutation = OWN_TELL_ALONE, .mode = SIM_CRASH, .budget = 20},
    {"lose-left", .mutation = OWN_LOSE_LEFT, .mode = SIM_CRASH, .budget = 20},
    {"count-twice", .mutation = OWN_COUNT_TWICE, .mode = SIM_CRASH, .budget = 20},
    {"forget-past", .mutation = OWN_FORGET_PAST, .mode = SIM_PART, .budget = 60,
     .scenario = "past"},
    {"no-refute", .swim_faults = SWIM_FAULT_NO_REFUTE, .mode = SIM_PART, .budget = 100},
    {"count-unsent", .swim_faults = SWIM_FAULT_COUNT_UNSENT, .mode = SIM_PART,
     .scenario = "unsent"},
    {"ack-without-bundles", .mutation = OWN_ACK_WITHOUT_BUNDLES, .scenario = "reader"},
    {"probe-anybody", .mutation = OWN_PROBE_ANYBODY, .scenario = "address"},
    {"stranger-accepts", .mutation = OWN_STRANGER_ACCEPTS, .scenario = "stranger"},
    {"hand-over-life", .mutation = OWN_HAND_OVER_LIFE, .scenario = "successor"},
    {"refuse-by-half", .mutation = OWN_REFUSE_BY_HALF, .scenario = "half"},
    {"no-secret-again", .mutation = OWN_NO_SECRET_AGAIN, .scenario = "renamed"},
    {"borrowed-secret", .mutation = OWN_BORROWED_SECRET, .scenario = "borrowed"},
    {"same-attempt", .mutation = OWN_SAME_ATTEMPT, .scenario = "needless"},
    {"old-plan-done", .mutation = OWN_OLD_PLAN_DONE, .scenario = "plans"},
    {"leave-with-role", .mutation = OWN_LEAVE_WITH_ROLE, .scenario = "two-leave"},
    {"one-rid", .mutation = OWN_ONE_RID, .scenario = "same-address"},
    {"leave-with-files", .mutation = OWN_LEAVE_WITH_FILES, .scenario = "heir"},
    {"no-repair", .mutation = OWN_NO_REPAIR, .scenario = "repair"},
    {"expire-with-others", .mutation = OWN_EXPIRE_WITH_OTHERS, .scenario = "expired"},
    {"wait-for-bundle", .mutation = OWN_WAIT_FOR_BUNDLE, .scenario = "orphan"},
    {"hoard-upload", .mutation = OWN_HOARD_UPLOAD, .scenario = "late-upload"},
    {"count-lost", .mutation = OWN_COUNT_LOST, .scenario = "lost-result"},
    {"vote-without-seal", .mutation = OWN_VOTE_AFTER_LOSS, .scenario = "lost-seal"},
    {"vote-without-log", .mutation = OWN_VOTE_AFTER_LOSS, .scenario = "lost-log"},
    {"feed-unsettled", .mutation = OWN_FEED_UNSETTLED, .scenario = "overtaken"},
    {"keep-failure-alone", .mutation = OWN_KEEP_FAILURE_ALONE, .scenario = "failing-worker"},
    {"accept-after-loss", .mutation = OWN_VOTE_AFTER_LOSS, .scenario = "lost-and-repeated"},
    {"no-refetch", .mutation = OWN_NO_REFETCH, .scenario = "quarantined"},
    {"trust-restarted", .mutation = OWN_TRUST_RESTARTED, .scenario = "vanished-down"},
    {"trust-for-ever", .mutation = OWN_TRUST_FOR_EVER, .scenario = "vanished-up"},
    {"synced-early", .mutation = OWN_SYNCED_EARLY, .mode = SIM_CRASH, .budget = 40},
    {"hold-news", .mutation = OWN_HOLD_NEWS, .scenario = "refresh"},
    {"adopt-any-copy", .mutation = OWN_ADOPT_ANY_COPY, .scenario = "frozen-home"},
    {"derive-id", .mutation = OWN_DERIVE_ID, .scenario = "cut-home"},
    {"blame-in-minority", .mutation = OWN_BLAME_IN_MINORITY, .scenario = "no-index"},
    {"fault-wins", .mutation = OWN_FAULT_WINS, .scenario = "failed-plan"},
    {"loss-twice", .balance_fault = BALANCE_LOSS_TWICE, .scenario = "losses"},
    {"keep-old-plan", .balance_fault = BALANCE_KEEP_OLD_PLAN, .scenario = "plans"},
    {"stay-given-up", .balance_fault = BALANCE_STAY_GIVEN_UP, .scenario = "late-plan"},
    {"divide-at-loss", .balance_fault = BALANCE_DIVIDE_AT_LOSS, .mode = SIM_CRASH, .budget = 40},
    {"divide-at-death", .balance_fault = BALANCE_DIVIDE_AT_LOSS, .scenario = "short-loss"},
    {"ask-in-vain", .balance_fault = BALANCE_ASK_IN_VAIN, .scenario = "vain"},
    {"no-extra-chore", .balance_fault = BALANCE_NO_EXTRA_CHORE, .scenario = "slow-installation"},
    {"ignore-bonds", .balance_fault = BALANCE_IGNORE_BONDS, .scenario = "bond"},
    {"lose-part", .parts_fault = PARTS_LOSE_LAST, .mode = SIM_CRASH, .budget = 40},
    {"part-twice", .parts_fault = PARTS_COUNT_TWICE, .mode = SIM_CRASH, .budget = 40},
};

bool mutant_apply(const char *name, struct sim_options *options)
{
    for (size_t i = 0; i < sizeof mutants / sizeof mutants[0]; i++) {
        if (strcmp(mutants[i].name, name) == 0) {
            options->mutation = mutants[i].mutation;
            options->swim_faults = mutants[i].swim_faults;
            options->balance_fault = mutants[i].balance_fault;
            options->parts_fault = mutants[i].parts_fault;
            return true;
        }
    }
    return false;
}

void mutant_list(FILE *to)
{
    for (size_t i = 0; i < sizeof mutants / sizeof mutants[0]; i++)
        fprintf(to, "mutation  %s\n", mutants[i].name);
}

static struct sim_options quiet_options(const struct mutant *mutant, uint64_t seed)
{
    struct sim_options options = {.seed = seed, .mode = mutant->mode, .is_quiet = true};
    (void)mutant_apply(mutant->name, &options);
    return options;
}

static bool is_caught_by_seeds(const struct mutant *mutant, uint64_t seed)
{
    for (unsigned i = 0; i < mutant->budget; i++) {
        const struct sim_options options = quiet_options(mutant, seed + i);
        struct sim *sim = sim_new(&options);
        unsigned violations = sim_run(sim);
        const char *id = sim->first_violation;
        sim_free(sim);
        if (violations > 0) {
            printf("caught %-20s by %s in seed %" PRIu64 " (%u of %u, mode %s)\n", mutant->name, id,
                   seed + i, i + 1, mutant->budget, sim_mode_name(mutant->mode));
            return true;
        }
    }
    return false;
}

/* Seeds decide the timing of a scenario, and not every timing reaches the fault. */
static bool is_caught_by_scenario(const struct mutant *mutant)
{
    const struct scenario *scenario = mutant->scenario ? scenario_find(mutant->scenario) : NULL;
    for (uint64_t seed = 1, hash; scenario && seed <= SCENARIO_SEEDS; seed++) {
        const struct sim_options broken = quiet_options(mutant, seed);
        const struct sim_options sound = {.seed = seed, .is_quiet = true};
        if (scenario_play(scenario, &broken, &hash) == 0 ||
            (seed > 1 && scenario_play(scenario, &sound, &hash) > 0)) /* mutants_run() plays 1 */
            continue;
        printf("caught %-20s by the scenario %s, seed %" PRIu64 "\n", mutant->name, scenario->name,
               seed);
        return true;
    }
    return false;
}

int mutants_run(uint64_t seed)
{
    int missed = 0;
    for (size_t i = 0; i < scenario_count; i++) {
        uint64_t hash;
        if (scenario_play(&scenarios[i], &(struct sim_options){.seed = 1}, &hash) == 0)
            continue;
        printf("the scenario %s finds fault with sound nodes\n", scenarios[i].name);
        missed++;
    }
    for (size_t i = 0; i < sizeof mutants / sizeof mutants[0]; i++) {
        if (is_caught_by_scenario(&mutants[i]) || is_caught_by_seeds(&mutants[i], seed))
            continue;
        printf("MISSED %s\n", mutants[i].name);
        missed++;
    }
    printf("mutations %zu missed %d\n", sizeof mutants / sizeof mutants[0], missed);
    return missed > 0;
}
