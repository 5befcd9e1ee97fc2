/* message: the codes of the messages that a program acts on (messages.tbl). Pure.
 *
 * The code that writes such a message passes its code on beside the text. Releases before 0.4.0
 * stored and served only texts, so readers call message_identify(). No other code may match the
 * text of a message. */
#ifndef PROTO_BASE_MESSAGE_H
#define PROTO_BASE_MESSAGE_H

enum message {
    MESSAGE_NONE,
#define MESSAGE(name, code, meaning) MESSAGE_##name,
#include "proto/base/messages.tbl"
#undef MESSAGE
};

/* Returns the static code, or NULL for MESSAGE_NONE. */
const char *message_code(enum message message);

bool message_is_caveat(enum message message);

/* Returns the message of `code`, or MESSAGE_NONE for an unknown one. If `code` is NULL or empty,
 * returns the message for which an earlier release wrote `text`, which may be NULL too. */
enum message message_identify(const char *code, const char *text);

/* Returns the owned argument of `message` ("" if it has none), or NULL if it is absent. `lines` has
 * a line "CODE ARGUMENT" for each message in `text`. Without `lines`, the text is read as that of a
 * release before 0.4.0. Both may be NULL. */
char *message_find(enum message message, const char *lines, const char *text);

/* Returns the message in `lines` whose argument is a module's `note`, or MESSAGE_NONE. */
enum message message_of_note(const char *lines, const char *note);

#endif
