/* answers: the answers that the tools of a project have given to the questions of describe.py
 * (runner/describe/describe_questions.py). They are untrusted, and only describe.py interprets
 * them. Pure. */
#ifndef NODE_PREPARE_ANSWERS_H
#define NODE_PREPARE_ANSWERS_H

#include "proto/base/json.h"

#define ANSWERS_MAX       12                /* as in describe_questions.py */
#define ANSWERS_BYTES_MAX ((size_t)1 << 20) /* of one answer */

#define ANSWERS_NAME ".testmesh-answers"
/* The argument of describe.py, if that file is at the top of the tree. */
#define ANSWERS_FLAG "--answers=" ANSWERS_NAME

/* Begins zeroed. */
struct answers {
    struct buf lines; /* the file for describe.py: a question's key and the JSON on each line */
    struct buf unanswered; /* the keys whose answer is an error, a line each */
    size_t count;
    unsigned python;   /* the minor version for which they hold */
    unsigned discards; /* how often they were discarded for another Python */
    bool is_unread;    /* describe.py has not seen the last one */
};

/* Returns the JSON object in `text`, owned; NULL if there is none, or if it is too large. */
json_t *answers_parse(const struct buf *text);

/* Returns the answer of a tool that has failed, owned. `why` may be any bytes. */
json_t *answers_make_error(const char *reason);

/* Copies `answer`. There must be fewer than ANSWERS_MAX, all of them for the same Python. */
void answers_add(struct answers *self, const char *key, unsigned python, const json_t *answer);

/* Says whether `unanswered`, which has the form of that field or is NULL, has the key. */
bool answers_is_unanswered(const char *unanswered, const char *key);

/* Says whether each answer is an error exactly if `unanswered` has its key. */
bool answers_agree(const struct answers *self, const char *unanswered);

/* Says whether there are answers for another minor version than `python`. */
bool answers_are_stale(const struct answers *self, unsigned python);

/* Forgets all answers. Returns false if that has happened ANSWERS_MAX times: the choice of the
 * Python then depends on the answers, which is a bug. */
bool answers_discard(struct answers *self);

void answers_fini(struct answers *self);

#endif
