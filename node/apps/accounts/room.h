/* room: a saved set of the four programs of a stress test, which belongs to an account. The JSON
 * fields keep the names that existing clients of /rooms use. Pure.
 *
 *     {"test_gen_src": "…", "test_gen_lang": "py", "bruteforce_src": "…", "bruteforce_lang": "py",
 *      "tested_src": "…", "tested_lang": "cpp", "checker_src": "", "checker_lang": "py"}
 *
 * Each field is a separate fact (a replicated key), "room/NAME/FIELD", so concurrent changes of
 * different fields all survive. The default room has the name "". */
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

/* The texts are borrowed from the document, or from the JSON of room_change(). */
struct room {
    const char *sources[ROOM_PROGRAMS];   /* "" where there is none */
    const char *languages[ROOM_PROGRAMS]; /* as they were sent, known or not */
};

/* Reads a room from its account's document. Returns false, and an empty room, if the name is
 * unknown. The default room always exists. */
bool room_read(struct room *self, const struct doc *doc, const char *name);

/* Checks the name of a new room. Errors: ERR_UNPROCESSABLE bad-room. */
int room_check_name(const struct doc *doc, const char *name, struct err *err) ERR_CHECKED;

/* room_change() applies the fields in `changes`; null resets a field. Unknown keys are ignored,
 * because a client may send back the whole response. It fills `facts` with the facts to store at
 * revision `rev`; free them with room_facts_fini(). Errors, without facts: ERR_UNPROCESSABLE
 * bad-room, ERR_TOO_LARGE field-too-large. */
struct room_facts {
    struct doc_fact list[ROOM_MEMBERS];
    size_t count;
};
int room_change(struct room *self, const char *name, const json_t *changes, uint64_t rev,
                struct room_facts *facts, struct err *err) ERR_CHECKED;
void room_facts_fini(struct room_facts *self);

/* Writes the room's fields into an open object. */
void room_put(const struct room *self, struct json_out *out);

/* Writes the names of all rooms but the default one into an open array. */
void room_put_names(const struct doc *doc, struct json_out *out);

#endif
