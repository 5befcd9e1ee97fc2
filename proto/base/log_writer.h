/* log_writer: keeps the daemon from waiting for the reader of its log. log.c implements it.
 *
 * A thread makes the writes that may block. O_NONBLOCK would not do, because that flag belongs to
 * the open file description, which the shell and other processes share. A regular file has no
 * reader to wait for, so it gets each line at once, unless its disk is full.
 *
 * Helpers write directly, since they come from an exec or from the fork server. A child of the
 * daemon's own fork() has no such thread, and must not log. */
#ifndef BASE_LOG_WRITER_H
#define BASE_LOG_WRITER_H

/* Starts the thread, which lasts as long as the process. From now on, lines that cannot be written
 * wait as log_queue.h says. If there is no thread to be had, writes go on blocking. */
void log_writer_start(void);

/* Writes plain text to standard output or standard error, in order with the lines of the log. */
void log_writer_print(int fd, const char *text);

/* Call it before an exit or exec. Waits up to five seconds for the waiting lines to be written, but
 * not while writes fail. */
void log_writer_flush(void);

#endif
