#include "runner/job/wire.h"

#include "runner/jail/address_space.h"
#include "proto/base/cursor.h"
#include "runner/job/together.h"

#include <msgpack.h>
#include <stdio.h>
#include <string.h>

static int append(void *to, const char *bytes, size_t len)
{
    buf_append(to, bytes, len);
    return 0;
}

static void put_text(msgpack_packer *packer, const char *text)
{
    msgpack_pack_str_with_body(packer, text, strlen(text));
}

static void put_key_text(msgpack_packer *packer, const char *key, const char *text)
{
    put_text(packer, key);
    put_text(packer, text);
}

static void put_key_texts(msgpack_packer *packer, const char *key, const char *const *texts,
                          size_t count)
{
    put_text(packer, key);
    msgpack_pack_array(packer, count);
    for (size_t i = 0; i < count; i++)
        put_text(packer, texts[i]);
}

static void put_key_count(msgpack_packer *packer, const char *key, uint64_t count)
{
    put_text(packer, key);
    msgpack_pack_uint64(packer, count);
}

static void put_key_flag(msgpack_packer *packer, const char *key, bool flag)
{
    put_text(packer, key);
    flag ? msgpack_pack_true(packer) : msgpack_pack_false(packer);
}

static const char *kind_name(enum job_kind kind)
{
    static const char *const names[] = {"run",     "discover", "compile", "describe", "install",
                                        "collect", "together", "script",  "build",    "rounds",
                                        "ask",     "setup"};
    return names[kind];
}

/* What a suite sees as its environment, and nothing else. "{top}" is the folder of an unsandboxed
 * job. */
static void put_environment(msgpack_packer *packer, const struct wire_job *job)
{
    const char *python = job->spec->environment.python;
    const char *dir = job->spec->environment.dir;
    char path[1024];
    if (job->temp_dir && dir)
        snprintf(path, sizeof(path), "%s/bin:/usr/local/bin:/usr/bin:/bin", dir);
    else
        snprintf(path, sizeof(path), "%.*s:/usr/local/bin:/usr/bin:/bin",
                 (int)(strrchr(python, '/') - python), python);
    put_text(packer, "env");
    msgpack_pack_map(packer, 6 + job_is_seeded(job->spec));
    if (job_is_seeded(job->spec))
        put_key_text(packer, "PYTHONHASHSEED", JOB_HASH_SEED);
    put_key_text(packer, "PATH", path);
    put_key_text(packer, "HOME", job->temp_dir ? "{top}/tmp/home" : "/tmp/home");
    put_key_text(packer, "TMPDIR", job->temp_dir ? "{top}/tmp" : "/tmp");
    put_key_text(packer, "LANG", "C.UTF-8");
    put_key_text(packer, "USER", "tester");
    put_key_text(packer, "LOGNAME", "tester");
}

static void put_limits(msgpack_packer *packer, const struct wire_job *job)
{
    const struct job_limits *limits = job->limits;
    bool bind_memory = !job->has_cgroup && limits->memory_bytes > 0;
    put_text(packer, "rlimits");
    msgpack_pack_map(packer, bind_memory ? 6 : 4);
    put_key_count(packer, "RLIMIT_CORE", 0);
    put_key_count(packer, "RLIMIT_CPU", (limits->cpu_ms + 999) / 1000);
    put_key_count(packer, "RLIMIT_FSIZE", limits->file_bytes);
    put_key_count(packer, "RLIMIT_NOFILE", limits->descriptors);
    if (!bind_memory)
        return;
    struct address_space space = address_space_for(limits->memory_bytes, limits->processes);
    put_key_count(packer, "RLIMIT_DATA", space.data_bytes);
    put_key_count(packer, "RLIMIT_AS", space.all_bytes);
}

/* What the harness must know of a given module; nil for one of the project's own. */
static void put_given(msgpack_packer *packer, const struct wire_job *job)
{
    const struct job_given *given = job->spec->given;
    put_text(packer, "given");
    if (!given) {
        msgpack_pack_nil(packer);
        return;
    }
    msgpack_pack_map(packer, 9);
    put_key_text(packer, "folder", given->folder ? given->folder : "");
    put_key_flag(packer, "loads_own_plugins", given->loads_own_plugins);
    put_key_count(packer, "hidden_seed", given->hidden_seed);
    put_key_flag(packer, "has_formats", given->has_vault);
    put_key_count(packer, "seed", given->seed);
    put_text(packer, "import_ms");
    msgpack_pack_uint32(packer, given->import_ms);
    put_key_flag(packer, "has_settings", given->has_settings);
    put_key_texts(packer, "files", given->files, given->file_count);
    put_key_texts(packer, "hidden", given->hidden, given->hidden_count);
}

/* For each module of `whole`, which may be NULL: its tests so far, or nil if it is over. */
static void put_known(msgpack_packer *packer, const struct together *whole)
{
    put_text(packer, "known");
    msgpack_pack_array(packer, whole ? whole->count : 0);
    for (size_t i = 0; whole && i < whole->count; i++) {
        owned_buf known = BUF_INIT;
        verdict_write_known(&whole->modules[i].verdict, &known);
        if (whole->modules[i].state == TOGETHER_OVER)
            msgpack_pack_nil(packer);
        else
            msgpack_pack_bin_with_body(packer, buf_str(&known), known.len);
    }
}

/* The modules that share the process; nil where one has it. */
static void put_together(msgpack_packer *packer, const struct wire_job *job)
{
    const struct job_together *together = job->spec->together;
    put_text(packer, "together");
    if (!together) {
        msgpack_pack_nil(packer);
        return;
    }
    msgpack_pack_map(packer, 3);
    put_known(packer, job->whole);
    put_text(packer, "mark");
    msgpack_pack_bin_with_body(packer, job->mark, strlen(job->mark));
    put_key_texts(packer, "modules", together->modules, together->module_count);
}

/* Three bytes for each module of the job; none unless they are sliced, which all are or none. */
static void put_slices(msgpack_packer *packer, const struct job_spec *spec)
{
    size_t count = spec->together ? spec->together->module_count : 1;
    count = count > 0 && job_slices(spec, 0).to > 0 ? count : 0;
    put_text(packer, "slices");
    msgpack_pack_bin(packer, 3 * count);
    for (size_t i = 0; i < count; i++) {
        struct slices range = job_slices(spec, i);
        msgpack_pack_bin_body(packer, (uint8_t[]){range.from, range.to, range.dealt}, 3);
    }
}

/* The secrets themselves come over the record socket: a server's memory is inherited by all later
 * jobs of its environment, whoever sent them. */
static void put_asked(msgpack_packer *packer, const struct job_asked *asked)
{
    static const char *const coverages[] = {"", "data", "report"};
    put_text(packer, "asked");
    msgpack_pack_map(packer, 10);
    put_key_flag(packer, "imports", asked->imports);
    put_key_flag(packer, "is_strict", asked->is_strict);
    put_key_flag(packer, "is_as_pytest", asked->is_as_pytest);
    put_key_flag(packer, "is_command", asked->is_command);
    put_key_flag(packer, "is_mirror", asked->is_mirror);
    put_key_text(packer, "directory", asked->directory ? asked->directory : "");
    put_key_text(packer, "coverage", coverages[asked->coverage]);
    put_key_texts(packer, "fetch", asked->fetch, asked->fetch_count);
    put_key_texts(packer, "variables", asked->variables, asked->variable_count);
    put_key_count(packer, "secrets_len", asked->secrets_len);
}

static void put_neighbours(msgpack_packer *packer, const struct neighbours *neighbours)
{
    size_t count = neighbours ? neighbours->fatal_count : 0;
    put_key_text(packer, "neighbours",
                 !neighbours                ? ""
                 : neighbours->are_unwanted ? "none"
                 : neighbours->have_failed  ? "failed"
                                            : "all");
    put_text(packer, "fatal");
    msgpack_pack_array(packer, count);
    for (size_t i = 0; i < count; i++)
        put_text(packer, neighbours->fatal[i]);
}

/* A program that is given as text; nil for all other jobs. */
static void put_script(msgpack_packer *packer, const struct job_script *script)
{
    put_text(packer, "script");
    if (!script) {
        msgpack_pack_nil(packer);
        return;
    }
    msgpack_pack_map(packer, 2);
    put_key_text(packer, "name", script->name);
    put_key_texts(packer, "args", script->args, script->arg_count);
}

void wire_encode_job(const struct wire_job *job, struct buf *out)
{
    const struct job_spec *spec = job->spec;
    msgpack_packer packer;
    msgpack_packer_init(&packer, out, append);
    msgpack_pack_map(&packer, 26);
    put_key_texts(&packer, "pythons", job->pythons, job->python_word_count);
    put_key_count(&packer, "id", job->id);
    put_key_text(&packer, "kind", kind_name(spec->kind));
    put_key_text(&packer, "project", spec->project);
    put_key_text(&packer, "module", spec->module ? spec->module : "");
    put_key_text(&packer, "services", spec->services ? spec->services : "");
    put_key_texts(&packer, "args", spec->args, spec->arg_count);
    put_environment(&packer, job);
    put_text(&packer, "spec");
    msgpack_pack_bin_with_body(&packer, job->confine->data ? job->confine->data : "",
                               job->confine->len);
    put_key_count(&packer, "layers", spec->layer_count);
    put_key_flag(&packer, "output", spec->output_dir != NULL);
    put_key_flag(&packer, "may_move", job->may_move);
    put_key_flag(&packer, "is_part", spec->is_part);
    put_text(&packer, "known");
    msgpack_pack_bin_with_body(&packer, job->known ? buf_str(job->known) : "",
                               job->known ? job->known->len : 0);
    put_key_count(&packer, "replayed", job->replayed);
    put_key_texts(&packer, "absent", spec->absent, spec->absent_count);
    put_asked(&packer, &spec->asked);
    put_neighbours(&packer, spec->neighbours);
    put_key_count(&packer, "cgroups", job->cgroup_count);
    put_key_text(&packer, "temp", job->temp_dir ? job->temp_dir : "");
    put_limits(&packer, job);
    put_given(&packer, job);
    put_together(&packer, job);
    put_slices(&packer, spec);
    put_script(&packer, spec->script);
}

static void read_exited(struct cursor *in, struct wire_answer *out)
{
    uint64_t status, user, system, kib;
    cursor_uint(in, UINT64_MAX, &out->id);
    cursor_uint(in, INT32_MAX, &status);
    cursor_uint(in, UINT64_MAX / 4, &user);
    cursor_uint(in, UINT64_MAX / 4, &system);
    cursor_uint(in, UINT64_MAX / 2048, &kib);
    out->wait_status = (int)status;
    out->cpu_us = user + system;
    out->max_rss_bytes = kib * 1024;
}

/* Returns how many fields follow the name. */
static size_t read_answer(struct cursor *in, struct cursor_text name, struct wire_answer *out)
{
    if (cursor_text_is(name, "hello")) {
        struct cursor_text python;
        out->kind = WIRE_HELLO;
        cursor_uint(in, UINT32_MAX, &out->protocol);
        cursor_str(in, 64, &python);
        cursor_str(in, 64, &out->text);
        return 3;
    }
    if (cursor_text_is(name, "started")) {
        out->kind = WIRE_STARTED;
        cursor_uint(in, UINT64_MAX, &out->id);
        return 1;
    }
    if (cursor_text_is(name, "exited")) {
        out->kind = WIRE_EXITED;
        read_exited(in, out);
        return 5;
    }
    if (cursor_text_is(name, "failed")) {
        out->kind = WIRE_FAILED;
        cursor_uint(in, UINT64_MAX, &out->id);
        cursor_str(in, 2048, &out->text);
        return 2;
    }
    if (cursor_text_is(name, "preloaded")) {
        out->kind = WIRE_PRELOADED;
        cursor_uint(in, UINT64_C(1) << 48, &out->max_rss_bytes);
        cursor_str(in, 2048, &out->text);
        return 2;
    }
    in->spoiled = true;
    return 0;
}

bool wire_decode_answer(struct wire_answer *out, const void *packet, size_t len)
{
    struct cursor in;
    struct cursor_text name;
    size_t fields;
    *out = (struct wire_answer){0};
    cursor_init(&in, packet, len);
    if (!cursor_array(&in, 8, &fields) || !cursor_str(&in, 16, &name))
        return false;
    return fields == 1 + read_answer(&in, name, out) && cursor_done(&in);
}

bool wire_decode_preload(struct cursor_text *words, const void *packet, size_t len)
{
    static const char start[] = "preload ";
    const size_t skipped = sizeof start - 1;
    const char *text = packet;
    if (len < skipped || len - skipped > WIRE_PRELOAD_MAX || memcmp(text, start, skipped) != 0)
        return false;
    for (size_t i = skipped; i < len; i++)
        if (text[i] < ' ' || text[i] > '~')
            return false;
    *words = (struct cursor_text){.data = text + skipped, .len = len - skipped};
    return true;
}

void wire_decode_status(struct wire_status *out, const void *bytes, size_t len)
{
    const char *text = bytes;
    *out = (struct wire_status){.kind = WIRE_STATUS_NONE};
    if (len > 0 && text[0] == '!') {
        out->kind = WIRE_STATUS_REFUSED;
        size_t size = len - 1 < sizeof(out->text) ? len - 1 : sizeof(out->text) - 1;
        memcpy(out->text, text + 1, size);
        out->text[strnlen(out->text, size)] = 0;
    } else if (len == sizeof(out->wait_status)) {
        out->kind = WIRE_STATUS_WAIT;
        memcpy(&out->wait_status, bytes, sizeof(out->wait_status));
    } else if (len == sizeof(out->end)) {
        out->kind = WIRE_STATUS_WAIT;
        memcpy(&out->end, bytes, sizeof(out->end));
        out->wait_status = out->end.wait_status;
    }
}
