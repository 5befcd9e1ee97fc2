/* stage_ask: runs a tool, such as tox, whose result describe.py needs to describe the project.
 * describe.py runs no code of the project, so it returns a question instead. Three stages acquire
 * the tool's packages, run the tool in a sandbox, and restart the preparation with the answer,
 * which is cached in the project's cache folder (unit):
 *
 *   DIR/<unit>/answer-<question and Python>.json
 *
 * The failure of a tool is an answer, too, but it is cached only if the tool itself has reported
 * it. A fault of the node or of the package index is no answer. If another node has prepared the
 * project first, the tool must succeed or fail as that node's plan records. */
#include "node/prepare/stage.h"

#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "runner/env/env_uv.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

static const struct describe_question *get_question(const struct prepare_work *work)
{
    return &work->self.describe.question;
}

static const char *get_python(const struct prepare_work *work)
{
    size_t count = 0;
    return work->python ? work->python
                        : env_store_pythons(work->host->config.envs, &count)->version;
}

/* Says whether the answers are for another Python, as can happen after a restart with new
 * choices. */
static bool has_stale_answers(const struct prepare_work *work)
{
    return answers_are_stale(&work->answers, doc_python_minor(get_python(work)));
}

static size_t count_revisions(const struct prepare_work *work)
{
    return work->answers.is_unread || has_stale_answers(work);
}

static size_t count_open_questions(const struct prepare_work *work)
{
    return get_question(work)->key && count_revisions(work) == 0;
}

/* Says whether the tool has failed on the node that made the plan. */
static bool must_fail(const struct prepare_work *work)
{
    return answers_is_unanswered(work->plan.unanswered, get_question(work)->key);
}

/* Says whether a plan exists that records no failure of the tool. */
static bool must_answer(const struct prepare_work *work)
{
    return work->plan.list && !must_fail(work);
}

static enum stage_result record_answer(struct prepare_work *work, const json_t *answer)
{
    const struct describe_question *question = get_question(work);
    stage_release_env(work);
    if (work->answers.count == ANSWERS_MAX)
        return stage_fail(work, BLAME_CLUSTER, "the description has too many questions");
    if (json_object_get(answer, "error") && must_answer(work))
        return stage_fail(work, BLAME_CLUSTER,
                          "asking for %s failed, unlike in the project's first preparation: %.400s",
                          question->purpose, json_in_str(answer, "error", "no reason"));
    answers_add(&work->answers, question->key, doc_python_minor(get_python(work)), answer);
    return STAGE_DONE;
}

static enum stage_result record_failure(struct prepare_work *work, enum blame blame,
                                        const char *reason)
{
    if (blame == BLAME_CLUSTER) {
        owned_mem char *text = mem_printf("asking for %s: %s", get_question(work)->purpose, reason);
        stage_release_env(work);
        return stage_fail_modules(work, blame, text);
    }
    owned_json *answer = answers_make_error(reason);
    return record_answer(work, answer);
}

/* The first two stages share the key, since a cached answer needs no packages. */
static char *key(struct prepare_work *work)
{
    owned_mem char *inputs = mem_printf("%s\n%s\n%s", get_question(work)->json, get_python(work),
                                        env_store_installer(work->host->config.envs));
    return mem_printf("%s/answer-%016" PRIx64 ".json", work->unit,
                      hash_u64(describe_zip, describe_zip_len) * 31 +
                          hash_u64(inputs, strlen(inputs)));
}

static bool load(struct prepare_work *work)
{
    owned_buf text = BUF_INIT;
    if (must_fail(work) || file_read(work->output.path, ANSWERS_BYTES_MAX, &text, NULL))
        return false;
    owned_json *answer = answers_parse(&text);
    if (!answer || (json_object_get(answer, "error") && must_answer(work)))
        return false;
    return work->answers.count < ANSWERS_MAX && record_answer(work, answer) == STAGE_DONE;
}

/* ---- the packages of the tool ---------------------------------------------------------------- */

/* Acquires the tool's packages. If the tool is uv, the node's own is used; a node without uv
 * installs it only if it has to follow a plan that was made with uv. */
static enum stage_result start_packages(struct prepare_work *work)
{
    const struct describe_question *question = get_question(work);
    struct env_store *envs = work->host->config.envs;
    owned_list_texts wanted = {0};
    struct err err = ERR_INIT;
    if (must_fail(work))
        return record_failure(work, BLAME_PROJECT, "it failed in the project's first preparation");
    if (question->is_for_uv && env_store_uv(envs).source)
        return STAGE_DONE;
    if (question->is_for_uv && !must_answer(work))
        return record_failure(work, BLAME_PROJECT, "the node does not have uv");
    if (env_store_read(envs, &question->packages, true, &wanted, &err))
        return record_failure(work, BLAME_PROJECT, err.text);
    return stage_acquire_tools(work, buf_str(&wanted.requirements));
}

static enum stage_result finish_packages(struct prepare_work *work, const struct operation_end *end)
{
    assert(!work->held_env);
    work->held_env = end->env;
    if (end->env)
        return STAGE_DONE;
    return record_failure(work, end->env_failure->blame, end->env_failure->message);
}

const struct stage stage_tool_packages = {.count = count_open_questions,
                                          .key = key,
                                          .load = load,
                                          .start = start_packages,
                                          .finish = finish_packages};

/* ---- the tool -------------------------------------------------------------------------------- */

/* Mounts the node's uv in a job that has an interpreter without packages. */
static void add_uv(struct prepare_work *work, struct job_spec *spec)
{
    static_assert(PYTHON_BINDS_MAX < ENV_BINDS_MAX, "there is room for uv");
    struct env_bind uv = env_store_uv(work->host->config.envs);
    struct job_environment *bare = &spec->environment;
    assert(uv.source && get_question(work)->is_for_uv);
    memcpy(work->env_binds, bare->binds, bare->bind_count * sizeof *bare->binds);
    work->env_binds[bare->bind_count++] = (struct job_bind){uv.source, uv.target};
    bare->binds = work->env_binds;
    bare->key = "bare-uv";
    spec->args[spec->arg_count++] = uv.target;
}

static enum stage_result start_tool(struct prepare_work *work)
{
    struct job_spec spec = stage_job(work, JOB_ASK, work->held_env);
    spec.args[spec.arg_count++] = get_question(work)->json;
    if (!work->held_env)
        add_uv(work, &spec);
    return stage_start_job(work, &spec);
}

static enum stage_result finish_tool(struct prepare_work *work, const struct operation_end *end)
{
    const struct job_result *job = end->job;
    struct err err = ERR_INIT;
    if (job->verdict.outcome != OUTCOME_PASSED)
        return record_failure(work, job->verdict.blame, job->verdict.message);
    owned_json *answer = answers_parse(&job->blob);
    if (!answer)
        return record_failure(work, BLAME_PROJECT, "its answer is invalid or too large");
    if (!json_in_bool(answer, "is_transient", false) && stage_keep_file(work, &job->blob, &err))
        log_warn("describe_not_kept", "%s", err.text);
    return record_answer(work, answer);
}

const struct stage stage_ask = {.count = count_open_questions,
                                .key = key,
                                .load = load,
                                .start = start_tool,
                                .finish = finish_tool,
                                .activity = "asking a tool for the list of packages"};

/* ---- restarting with the answer -------------------------------------------------------------- */

static enum stage_result revise(struct prepare_work *work)
{
    if (has_stale_answers(work) && !answers_discard(&work->answers))
        return stage_fail(work, BLAME_CLUSTER, "the choice of the Python keeps changing");
    work->answers.is_unread = false;
    return STAGE_REVISED;
}

const struct stage stage_answered = {.count = count_revisions, .start = revise};
