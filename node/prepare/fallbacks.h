/* fallbacks: the rows of fallbacks.tbl, the facts that they need, and their notes. Pure. */
#ifndef NODE_PREPARE_FALLBACKS_H
#define NODE_PREPARE_FALLBACKS_H

#include "node/prepare/setup_state.h"

/* The condition for keeping a trial instead of its base. docs/generate.py reads the comments. */
enum fallback_keep {
    KEEP_ALWAYS,          /* always */
    KEEP_MORE_PACKAGES,   /* if fewer packages are missing */
    KEEP_MORE_IMPORTS,    /* if more test modules can be imported */
    KEEP_AS_MANY_IMPORTS, /* if as many test modules can be imported */
};

struct fallback {
    enum setup_move start;   /* SETUP_TRY_ANEW begins with the longest list again */
    enum fallback_keep keep; /* A fallback that is kept by its imports is called a *retry*. */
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

/* Says whether the installer should look for a Python with more wheels. */
bool setup_wants_wheels(const struct setup_search *self);

/* Says whether a count of the current trial's imports could change anything. */
bool setup_wants_imports(const struct setup_search *self);

typedef void setup_note_fn(void *arg, enum message message, const char *text);

/* Calls `note` for each note that explains the current set-up. */
void setup_explain(const struct setup_search *self, setup_note_fn *note, void *arg);

#endif
