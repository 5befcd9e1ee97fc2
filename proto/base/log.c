#include "proto/base/log.h"

#include "proto/base/buf.h"
#include "proto/base/clock.h"
#include "proto/base/json.h"
#include "proto/base/log_queue.h"
#include "proto/base/log_writer.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#define SECRETS_MAX      16
#define SECRET_MIN_CHARS 8
#define LINE_MAX_BYTES   8192
#define RETRY_MS         250 /* after a write that failed */
#define FLUSH_S          5

static struct {
    pthread_mutex_t lock;
    enum log_level level;
    bool json;
    bool is_set;
    char *secrets[SECRETS_MAX];
    size_t secret_count;
    bool has_writer;
    bool is_file[STDERR_FILENO + 1]; /* by descriptor */
    bool is_failing;                 /* the writer's last write returned an error */
    struct log_queue queue;
    pthread_cond_t changed; /* the queue, or `is_failing` */
} logger = {.lock = PTHREAD_MUTEX_INITIALIZER,
            .level = LOG_LEVEL_INFO,
            .changed = PTHREAD_COND_INITIALIZER};

static const char *const level_names[] = {"debug", "info", "warn", "error"};

void log_setup(enum log_level level, bool json)
{
    logger.level = level;
    logger.json = json;
    logger.is_set = true;
}

void log_redact(const char *secret)
{
    if (strlen(secret) < SECRET_MIN_CHARS || logger.secret_count == SECRETS_MAX)
        return;
    logger.secrets[logger.secret_count++] = mem_strdup(secret);
}

static void redact(char *text)
{
    for (size_t i = 0; i < logger.secret_count; i++) {
        size_t len = strlen(logger.secrets[i]);
        for (char *at = text; (at = strstr(at, logger.secrets[i])) != NULL; at += len)
            memset(at, '*', len);
    }
}

static void format_line(struct buf *line, enum log_level level, const char *event, const char *text)
{
    char when[CLOCK_TEXT];
    clock_format(clock_wall_ms(), when);
    if (!logger.json) {
        buf_printf(line, "%.12s %-5s %s %s\n", when + 11, level_names[level], event, text);
        return;
    }
    struct json_out out;
    json_out_init(&out, line);
    json_out_open_object(&out);
    json_out_key_str(&out, "ts", when);
    json_out_key_str(&out, "level", level_names[level]);
    json_out_key_str(&out, "event", event);
    json_out_key_str(&out, "msg", text);
    json_out_close_object(&out);
    buf_putc(line, '\n');
}

/* Needs the lock. */
static void put_text(int fd, const char *text, size_t len)
{
    size_t done = 0;
    if (!logger.has_writer || (logger.is_file[fd] && !logger.queue.first)) {
        ssize_t written = write(fd, text, len);
        done = written > 0 ? (size_t)written : 0;
    }
    if (!logger.has_writer || done == len)
        return;
    log_queue_push(&logger.queue, fd, text + done, len - done);
    pthread_cond_broadcast(&logger.changed);
}

/* Needs the lock, and releases it while it waits. A line is one write if possible, so that the
 * lines of other processes cannot split it. An error on the log is retried, because a disk may get
 * room and a FIFO a new reader. Standard output must not hold up the log in that way. */
static void write_entry(const struct log_entry *entry)
{
    for (size_t done = 0; done < entry->len;) {
        pthread_mutex_unlock(&logger.lock);
        if (logger.is_failing)
            (void)poll(NULL, 0, RETRY_MS);
        ssize_t written = write(entry->fd, entry->text + done, entry->len - done);
        bool is_stalled = written < 0 && errno == EAGAIN; /* another process has set O_NONBLOCK */
        if (is_stalled)
            (void)poll(&(struct pollfd){.fd = entry->fd, .events = POLLOUT}, 1, -1);
        pthread_mutex_lock(&logger.lock);
        bool has_failed = written <= 0 && !is_stalled;
        if (has_failed && entry->fd != STDERR_FILENO)
            return;
        logger.is_failing = has_failed;
        if (has_failed)
            pthread_cond_broadcast(&logger.changed);
        done += written > 0 ? (size_t)written : 0;
    }
}

static void report_gap(uint64_t dropped)
{
    owned_buf line = BUF_INIT;
    owned_mem char *text = mem_printf("lines=%" PRIu64 " the log could not be written", dropped);
    format_line(&line, LOG_LEVEL_WARN, "log_dropped", text);
    log_queue_push(&logger.queue, STDERR_FILENO, line.data, line.len);
}

static __attribute__((noreturn)) void *run_writer(void *unused)
{
    (void)unused;
    pthread_mutex_lock(&logger.lock);
    for (;;) {
        while (!logger.queue.first)
            pthread_cond_wait(&logger.changed, &logger.lock);
        write_entry(logger.queue.first);
        uint64_t dropped = log_queue_pop(&logger.queue);
        if (dropped > 0)
            report_gap(dropped);
        pthread_cond_broadcast(&logger.changed);
    }
}

void log_writer_start(void)
{
    for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++) {
        struct stat st;
        if (fstat(fd, &st) != 0)
            return; /* The closed number will be reused, and a retry must not write there. */
        logger.is_file[fd] = S_ISREG(st.st_mode);
    }
    pthread_t thread;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    logger.has_writer = pthread_create(&thread, NULL, run_writer, NULL) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

void log_writer_print(int fd, const char *text)
{
    pthread_mutex_lock(&logger.lock);
    put_text(fd, text, strlen(text));
    pthread_mutex_unlock(&logger.lock);
}

void log_writer_flush(void)
{
    struct timespec deadline;
    clock_gettime(CLOCK_MONOTONIC, &deadline);
    deadline.tv_sec += FLUSH_S;
    pthread_mutex_lock(&logger.lock);
    /* An earlier failure may be over, so one more write gets its chance. */
    for (bool may_wait = true; may_wait && logger.queue.first;)
        may_wait = pthread_cond_clockwait(&logger.changed, &logger.lock, CLOCK_MONOTONIC,
                                          &deadline) == 0 &&
                   !logger.is_failing;
    pthread_mutex_unlock(&logger.lock);
}

void log_line(enum log_level level, const char *event, const char *fmt, ...)
{
    if (level < logger.level)
        return;
    char text[LINE_MAX_BYTES];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    owned_buf line = BUF_INIT;
    pthread_mutex_lock(&logger.lock);
    if (!logger.is_set)
        log_setup(logger.level, !isatty(2));
    redact(text);
    for (char *at = text; *at; at++)
        if (!logger.json && (unsigned char)*at < 0x20)
            *at = ' ';
    format_line(&line, level, event, text);
    put_text(STDERR_FILENO, line.data, line.len);
    pthread_mutex_unlock(&logger.lock);
}
