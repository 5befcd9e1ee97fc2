/* room: the four programs that a person works on, in the words of the older service. Pure.
 *
 *     {"test_gen_src": "…", "test_gen_lang": "py", "bruteforce_src": "…", "bruteforce_lang": "py",
 *      "tested_src": "…", "tested_lang": "cpp", "checker_src": "", "checker_lang": "py"}
 *
 * Each member is a fact of its own, "room/NAME/MEMBER": who changes one takes back no change of
 * another. The first room has no name. */
#ifndef NODE_APPS_ACCOUNTS_ROOM_H
#define NODE_APPS_ACCOUNTS_ROOM_H

#include "node/doc/doc.h"
#include "proto/base/json.h"

#define ROOM_PROGRAMS     ((size_t)4) /* generator, reference, tested, checker */
#define ROOM_MEMBERS      (2 * ROOM_PROGRAMS)
#define ROOM_BYTES_MAX    ((size_t)64 << 10)   /* all sources together */
#define ROOM_BODY_MAX     (8 * ROOM_BYTES_MAX) /* as JSON, with its escapes */
#define ROOM_LANGUAGE_MAX 40
#define ROOM_NAME_MAX     64
#define ROOMS_MAX         32 /* of one account */

/* Texts are borrowed from where they were read. */
struct room {
    const char *sources[ROOM_PROGRAMS];   /* "" where there is none */
    const char *languages[ROOM_PROGRAMS]; /* as they were sent, known or not */
};

/* Reads a room from its account's document. False where there is none of that name; then, too,
 * `self` is an empty room. The first room is always there. */
bool room_read(struct room *self, const struct doc *doc, const char *name);

/* Checks the name of a new room. Errors: ERR_UNPROCESSABLE bad-room. */
int room_check_name(const struct doc *doc, const char *name, struct err *err) ERR_CHECKED;

/* Takes over those members that `changes` has; null empties one. What else is there is left alone,
 * as older clients send back all that they got. Fills `facts` (of which the caller frees the keys)
 * with what is to be kept, at revision `rev`. Errors: ERR_UNPROCESSABLE bad-room, ERR_TOO_LARGE
 * field-too-large; then there are no facts. */
struct room_facts {
    struct doc_fact list[ROOM_MEMBERS];
    size_t count;
};
int room_change(struct room *self, const char *name, const json_t *changes, uint64_t rev,
                struct room_facts *facts, struct err *err) ERR_CHECKED;
void room_facts_fini(struct room_facts *self);

/* Writes the members into an open object. */
void room_put(const struct room *self, struct json_out *out);

/* Writes the names of all rooms but the first into an open array. */
void room_put_names(const struct doc *doc, struct json_out *out);

#endif
