/* plain: removes terminal control codes from untrusted text before reports quote it. Pure. */
#ifndef NODE_MARKS_PLAIN_H
#define NODE_MARKS_PLAIN_H

/* Returns an owned copy of `text` in valid UTF-8, without escape sequences, overrides of the
 * writing direction, and control characters other than line feed and tab. */
char *plain_text(const char *text);

#endif
