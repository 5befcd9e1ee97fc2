#include "runner/env/blame.h"

#include "proto/base/mem.h"
#include "runner/env/requirements.h"
#include "runner/env/transcript.h"

#include <string.h>

#define MESSAGE_MAX 1024

#define UV_401    "retry of response HTTP 401"
#define NO_SPACE  "No space left on device"
#define NO_QUOTA  "Disk quota exceeded"
#define TOO_LARGE "File too large"

/* In the order of belief: a full disk makes builds fail too, and a build that fails mentions
 * versions and wheels. Words of uv 0.13 and pip 22 to 25. */
static const struct rule {
    const char *words;
    struct diagnosis blame;
} rules[] = {
    {"bwrap: ", {true, false, "sandbox"}},
    {"No module named pip", {true, false, "no-installer"}},
    {NO_SPACE, {true, false, "disk-full"}},
    {NO_QUOTA, {true, false, "disk-full"}},
    {"Read-only file system", {true, false, "disk-full"}},
    {TOO_LARGE, {false, false, "package-too-large"}},
    {"is not a supported wheel on this platform", {false, false, "package-platform"}},
    {"Failed to build", {false, false, "package-build"}},
    {"failed to build", {false, false, "package-build"}},
    {"The build backend returned an error", {false, false, "package-build"}},
    {"Build backend failed", {false, false, "package-build"}},
    {"error: subprocess-exited-with-error", {false, false, "package-build"}},
    {"metadata-generation-failed", {false, false, "package-build"}},
    {"THESE PACKAGES DO NOT MATCH THE HASHES", {false, false, "package-hash"}},
    {"Hash mismatch", {false, false, "package-hash"}},
    {"In `--require-hashes` mode", {false, false, "package-hash"}},
    {"in --require-hashes mode", {false, false, "package-hash"}},
    {"certificate verify failed", {true, false, "index-tls"}},
    {"CERTIFICATE_VERIFY_FAILED", {true, false, "index-tls"}},
    {"invalid peer certificate", {true, false, "index-tls"}},
    {"SSLError", {true, false, "index-tls"}},
    {"Could not find a suitable TLS CA certificate", {true, false, "index-tls"}},
    {"Failed to read `--find-links` directory", {true, false, "index-unreachable"}},
    {"proxy authentication", {true, false, "index-unreachable"}},
    {"401 Unauthorized", {true, false, "index-unreachable"}},
    {"Tunnel connection failed", {true, false, "index-unreachable"}},
    {"ProxyError", {true, false, "index-unreachable"}},
    {"403 Client Error", {true, false, "index-unreachable"}},
    {"Connection refused", {true, false, "index-unreachable"}},
    {"Connection reset", {true, false, "index-unreachable"}},
    {"Network is unreachable", {true, false, "index-unreachable"}},
    {"Temporary failure in name resolution", {true, false, "index-unreachable"}},
    {"Name or service not known", {true, false, "index-unreachable"}},
    {"dns error", {true, false, "index-unreachable"}},
    {"NewConnectionError", {true, false, "index-unreachable"}},
    {"ConnectTimeoutError", {true, false, "index-unreachable"}},
    {"Read timed out", {true, false, "index-unreachable"}},
    {"operation timed out", {true, false, "index-unreachable"}},
    {"Failed to fetch", {true, false, "index-unreachable"}},
    {"error sending request", {true, false, "index-unreachable"}},
    {"Network connectivity is disabled", {true, false, "index-unreachable"}},
    {"503 Service Unavailable", {true, false, "index-unreachable"}},
    {"502 Bad Gateway", {true, false, "index-unreachable"}},
    {"504 Gateway Timeout", {true, false, "index-unreachable"}},
    {"Because pytest was not found in the", {true, false, "index-incomplete"}},
    {"requirement pytest (from versions: none)", {true, false, "index-incomplete"}},
    {"building from source is disabled", {false, true, "package-no-wheel"}},
    {"no usable wheels", {false, true, "package-no-wheel"}},
    {"was not found in the package registry", {false, false, "package-not-found"}},
    {"was not found in the provided package locations", {false, false, "package-not-found"}},
    {"(from versions: none)", {false, false, "package-not-found"}},
    {"Requires-Python", {false, false, "package-python"}},
    {"does not satisfy Python", {false, false, "package-python"}},
    {"requires a different Python", {false, false, "package-python"}},
    {"there is no version of", {false, false, "package-not-found"}},
    {"No matching distribution found", {false, false, "package-not-found"}},
    {"ResolutionImpossible", {false, false, "package-conflict"}},
    {"conflicting dependencies", {false, false, "package-conflict"}},
    {"requirements are unsatisfiable", {false, false, "package-conflict"}},
    {"No solution found", {false, false, "package-conflict"}},
};

/* These outrank a failed build, whose own requirements come from the index too. */
static const char *const index_errors[] = {
    /* pip */
    "ERROR: The index failed for ", /* pip_hook.py */
    "ERROR: HTTP error 401",
    "ERROR: HTTP error 403",
    "ERROR: HTTP error 408",
    "ERROR: HTTP error 429",
    "ERROR: HTTP error 5",
    "Could not install packages due to an OSError: HTTP",
    "Could not install packages due to an OSError: ('Connection",
    "pip._vendor.urllib3.exceptions.",
    "error: incomplete-download",
    /* uv */
    "Indexes search failed because of status code", /* needs RUST_LOG */
    "could not be fetched from the network",        /* the same, if an older version will do */
    UV_401,                                         /* the same, if another index has the name */
    "returned a 403 Forbidden error",
    "could not be queried due to a lack of valid authentication",
    "Request failed after ",
    "Failed to fetch: http",
    "Failed to fetch: `http",
    "HTTP status server error (",
    "HTTP status client error (401",
    "HTTP status client error (403",
    "HTTP status client error (429",
    "due to network timeout",
};

bool blame_is_transient(const char *reason) { return strcmp(reason, "index-unreachable") == 0; }

static bool names_index_error(const char *output)
{
    for (size_t i = 0; i < countof(index_errors); i++)
        if (strstr(output, index_errors[i]) != NULL)
            return true;
    return false;
}

bool blame_has_index_error(const char *output)
{
    owned_transcript said;
    transcript_init(&said, output);
    return names_index_error(buf_str(&said.installer));
}

bool blame_suspects_index(const char *output)
{
    owned_transcript said;
    transcript_init(&said, output);
    return names_index_error(buf_str(&said.scripts));
}

void blame_put_index_errors(struct buf *out)
{
    for (size_t i = 0; i < countof(index_errors); i++)
        buf_printf(out, "%s\n", index_errors[i]);
}

bool blame_has_retries(const char *output)
{
    owned_transcript said;
    transcript_init(&said, output);
    return strstr(buf_str(&said.installer), "WARNING: Retrying (Retry(") != NULL ||
           strstr(buf_str(&said.installer), "Transient request failure") != NULL;
}

static bool starts_with(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

/* Lines that carry an installer's reason, rather than its progress. */
static bool tells_why(const char *line, size_t len)
{
    static const char *const starts[] = {
        "error:", "ERROR:", "Error:", "cause:", "hint:", "Because", "And ",
        "Caused by:", "  × ", "× ", "  ╰─▶ ", "╰─▶ ", "caused by:"};
    while (len > 0 && (*line == ' ' || *line == '\t')) {
        line++;
        len--;
    }
    for (size_t i = 0; i < countof(starts); i++) {
        size_t start = strlen(starts[i]);
        if (len >= start && memcmp(line, starts[i], start) == 0)
            return true;
    }
    return false;
}

static void add_line(struct buf *message, size_t before, const char *line, size_t len)
{
    while (len > 0 && (line[len - 1] == '\r' || line[len - 1] == ' '))
        len--;
    if (len == 0 || message->len - before + len + 1 > MESSAGE_MAX)
        return;
    if (message->len > before)
        buf_putc(message, '\n');
    buf_append(message, line, len);
}

static void last_lines(const char *output, struct buf *message, size_t before)
{
    size_t len = strlen(output);
    const char *from = output + (len > MESSAGE_MAX / 2 ? len - MESSAGE_MAX / 2 : 0);
    if (from > output) {
        const char *line = strchr(from, '\n');
        from = line != NULL ? line + 1 : from;
    }
    for (; *from != '\0'; from += *from == '\n') {
        size_t line = strcspn(from, "\n");
        add_line(message, before, from, line);
        from += line;
    }
}

/* The installer does not notice when a compiler runs out of room, so here a script is believed. */
static bool is_about_room(const struct rule *rule)
{
    return strcmp(rule->words, NO_SPACE) == 0 || strcmp(rule->words, NO_QUOTA) == 0 ||
           strcmp(rule->words, TOO_LARGE) == 0;
}

static struct diagnosis diagnose(const struct transcript *said)
{
    const char *own = buf_str(&said->installer);
    struct diagnosis blame = {false, false, "package-install"};
    for (size_t i = 0; i < countof(rules); i++) {
        if (strstr(own, rules[i].words) != NULL ||
            (is_about_room(&rules[i]) && strstr(buf_str(&said->scripts), rules[i].words) != NULL)) {
            blame = rules[i].blame;
            break;
        }
    }
    if (!blame.is_cluster && names_index_error(own))
        blame = (struct diagnosis){true, false, "index-unreachable"};
    return blame;
}

static bool names_refusal(const char *output)
{
    static const char *const signs[] = {UV_401, "401 Client Error", "403 Client Error", "status code failure: 403"};
    for (size_t i = 0; i < countof(signs); i++)
        if (strstr(output, signs[i]) != NULL)
            return true;
    return false;
}

struct diagnosis blame_read(const char *output, struct buf *message)
{
    owned_transcript said;
    transcript_init(&said, output);
    struct diagnosis blame = diagnose(&said);
    size_t before = message->len;
    if (blame.is_cluster && names_refusal(buf_str(&said.installer)))
        buf_puts(message, "an index refuses the node; the operator can give its URL with a valid "
                          "password in PIP_EXTRA_INDEX_URL, or PIP_INDEX_URL for the main one");
    if (said.reason.len > 0 && !blame_is_transient(blame.reason)) {
        owned_mem char *line = mem_printf("a build failed: %s", buf_str(&said.reason));
        add_line(message, before, line, strlen(line));
    }
    bool is_log = false; /* uv's log of retries, whose causes would crowd out the error */
    for (const char *at = buf_str(&said.installer); *at != '\0'; at += *at == '\n') {
        size_t line = strcspn(at, "\n");
        is_log = starts_with(at, "DEBUG ") || starts_with(at, "TRACE ") || (is_log && starts_with(at, "  Caused by:"));
        if (!is_log && tells_why(at, line))
            add_line(message, before, at, line);
        at += line;
    }
    const char *refused = strstr(buf_str(&said.installer), UV_401);
    if (refused != NULL) { /* only uv's log has the index's URL */
        refused = strstr(refused, "HTTP");
        add_line(message, before, refused, strcspn(refused, "\n"));
    }
    if (message->len == before)
        last_lines(output, message, before);
    return blame;
}

/* Whether the output, from the `len` bytes of a package's name on, tells of the end of its build.
 */
static bool has_built(const char *package, int len)
{
    static const char *const ends[][2] = {{" Built ", "\n"},
                                          {" Built `", "`"},
                                          {" Built ", " @ "},
                                          {"Prepared metadata for: ", "\n"},
                                          {"", " (pyproject.toml): finished"},
                                          {"", " (setup.py): finished"},
                                          {"Created wheel for ", ":"}};
    for (size_t i = 0; i < countof(ends); i++) {
        owned_mem char *words = mem_printf("%s%.*s%s", ends[i][0], len, package, ends[i][1]);
        if (strstr(package, words) != NULL)
            return true;
    }
    return false;
}

/* Tells a package from a word of a sentence, such as "Building extension modules". uv writes
 * NAME==VERSION or NAME @ URL, and pip puts the build's file in brackets after the name. */
static bool is_package(const char *word, int len)
{
    const char *after = word + len;
    return memmem(word, (size_t)len, "==", 2) != NULL || starts_with(after, " @ ") ||
           starts_with(after, " (pyproject.toml)") || starts_with(after, " (setup.py)");
}

char *blame_find_building(const char *output)
{
    static const char *const starts[] = {"Building wheel for ", " Building ", "Preparing metadata for: "};
    for (size_t i = 0; i < countof(starts); i++) {
        for (const char *at = output; (at = strstr(at, starts[i])) != NULL;) {
            at += strlen(starts[i]);
            int len = (int)strcspn(at, " \n");
            if (len > 0 && len < 200 && is_package(at, len) && !has_built(at, len))
                return mem_strndup(at, (size_t)len);
        }
    }
    return NULL;
}

/* pip reports an absent version as a conflict with its constraint. The pins were installed together
 * before, so they have no real conflict. */
char *blame_find_absent_pin(const char *output, const char *pins)
{
    static const char *const phrases[] = {"there is no version of ", "requested (constraint) ",
                                          "No matching distribution found for "};
    owned_buf words = BUF_INIT; /* uv wraps its lines */
    for (const char *at = output; *at != '\0'; at += strspn(at, " \n")) {
        size_t len = strcspn(at, " \n");
        buf_printf(&words, "%.*s ", (int)len, at);
        at += len;
    }
    for (; *pins != '\0'; pins += *pins == '\n') {
        owned_mem char *pin = mem_strndup(pins, strcspn(pins, "\n"));
        pins += strlen(pin);
        for (size_t i = 0; i < countof(phrases); i++)
            for (const char *at = buf_str(&words); (at = strstr(at, phrases[i])) != NULL;) {
                at += strlen(phrases[i]);
                if (requirements_name_same_package(at, pin))
                    return steal_ptr(&pin);
            }
    }
    return NULL;
}
