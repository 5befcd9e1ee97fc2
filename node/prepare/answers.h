/* answers: collects the results of tools, such as tox, that are needed to describe a project.
 *
 * describe.py reads a project's files but runs none of its code. When it needs a tool's result, it
 * returns a question (runner/describe/describe_questions.py). stage_ask.c runs the tool and adds
 * the answer here, and describe.py runs again with all answers. Answers are untrusted, and only
 * describe.py interprets them. Pure. */
#ifndef NODE_PREPARE_ANSWERS_H
#define NODE_PREPARE_ANSWERS_H

#include "proto/base/json.h"

#define ANSWERS_MAX       12                /* as in describe_questions.py */
#define ANSWERS_BYTES_MAX ((size_t)1 << 20) /* the size limit of one answer */

#define ANSWERS_NAME ".testmesh-answers"
/* Tells describe.py that the file ANSWERS_NAME lies at the top of the project's tree. */
#define ANSWERS_FLAG "--answers=" ANSWERS_NAME

/* The answers of one preparation. A zeroed struct is empty. */
struct answers {
    struct buf lines; /* the file for describe.py: a question's key and the JSON on each line */
    struct buf unanswered; /* the keys whose answer is an error, a line each */
    size_t count;
    unsigned python;   /* the minor version of Python for which the answers hold */
    unsigned discards; /* how often all answers were discarded because the Python changed */
    bool is_unread;    /* describe.py has not seen the latest answer */
};

/* Returns the JSON object in `text`, owned; NULL if there is none, or if it is too large. */
json_t *answers_parse(const struct buf *text);

/* Returns {"error": reason}, owned, as the answer of a failed tool. `reason` may be any bytes. */
json_t *answers_make_error(const char *reason);

/* Adds a copy of `answer` for the question `key`. There must be fewer than ANSWERS_MAX answers so
 * far, all of them for the same `python`. */
void answers_add(struct answers *self, const char *key, unsigned python, const json_t *answer);

/* Says whether `key` is a line of `unanswered`, a list of failed questions that may be NULL. */
bool answers_is_unanswered(const char *unanswered, const char *key);

/* Says whether the questions asked so far had the same success as in another preparation, whose
 * failed keys are the lines of `unanswered`. */
bool answers_agree(const struct answers *self, const char *unanswered);

/* Says whether there are answers for another minor version than `python`. */
bool answers_are_stale(const struct answers *self, unsigned python);

/* Forgets all answers. Returns false if that has happened ANSWERS_MAX times: the choice of the
 * Python then depends on the answers, which is a bug. */
bool answers_discard(struct answers *self);

void answers_fini(struct answers *self);

#endif
