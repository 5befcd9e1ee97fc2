/* fallbacks: the rows of fallbacks.tbl, for setup.c. Pure. */
#ifndef NODE_PREPARE_FALLBACKS_H
#define NODE_PREPARE_FALLBACKS_H

#include "node/prepare/setup.h"

#define ANY_RULES RULE_COUNT

/* The condition for keeping a trial instead of its base. docs/generate.py reads the comments. */
enum fallback_keep {
    KEEP_ALWAYS,        /* always */
    KEEP_MORE_PACKAGES, /* if fewer packages are missing */
    KEEP_MORE_IMPORTS,  /* if more test modules can be imported */
};

struct fallback {
    enum rule rule;
    enum setup_move start;   /* SETUP_TRY_ANEW begins with the longest list again */
    enum fallback_keep keep; /* A fallback with KEEP_MORE_IMPORTS is called a *retry*. */
    /* Changes `next`, and returns whether the fallback applies to the current trial. */
    bool (*propose)(const struct setup_search *search, struct setup *next);
};

enum {
#define FALLBACK(name, ...) FALLBACK_##name,
#include "node/prepare/fallbacks.tbl"
#undef FALLBACK
    FALLBACK_COUNT
};

extern const struct fallback fallbacks[FALLBACK_COUNT];

/* Returns the nearest trial that a retry has proposed, from `trial` through its bases; or NULL. */
struct setup_trial *fallback_find_retry(struct setup_trial *trial);

#endif
