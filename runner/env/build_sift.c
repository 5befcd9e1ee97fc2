/* Lets the build of an environment continue when some requirements cannot be installed.
 *
 * After a failed step, sift.py searches for a subset of the requirements and constraints that can
 * be installed ("sifting"). This file writes the script's inputs, validates its report, and
 * replaces the build's lists. If the project was prepared before, `spec.leave_out` names the lines
 * that were dropped then, and this build must drop exactly the same. */
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/env/build_inner.h"
#include "runner/env/requirements.h"

#include <string.h>

#define ROUNDS_MAX                                                                                 \
    4 /* each failed source build may need a round; the last round allows only wheels */
#define ALL_PACKAGES ":all:"
#define NOTES_MAX    200
#define NOTE_MAX     600

bool build_may_sift(const struct build *self, const struct diagnosis *blame)
{
    return !self->spec.needs_all && !blame->is_cluster && self->step != BUILD_SIFT &&
           self->sifted < ROUNDS_MAX && strcmp(blame->reason, "package-hash") != 0 &&
           strcmp(blame->reason, "package-too-large") != 0;
}

int build_sift_prepare(struct build *self, const char *output, struct err *err)
{
    owned_mem char *path = mem_printf("%s/in/failed.txt", self->spec.work);
    if (++self->sifted == ROUNDS_MAX)
        buf_printf(&self->no_build, "--only-binary " ALL_PACKAGES "\n");
    owned_mem char *errors_path = mem_printf("%s/in/index-errors.txt", self->spec.work);
    owned_buf errors = BUF_INIT;
    blame_put_index_errors(&errors);
    int rc = build_inputs_write(self, err);
    if (rc == 0)
        rc = file_replace_unsynced(errors_path, errors.data, errors.len, 0644, err);
    return rc == 0 ? file_replace_unsynced(path, output, strlen(output), 0644, err) : rc;
}

/* Reads the packages that must not be built from source. Their names become options of the
 * installer, so they are validated. */
static int read_no_build(struct build *self, const json_t *names, struct err *err)
{
    size_t i;
    const json_t *name;
    buf_clear(&self->no_build);
    json_array_foreach(names, i, name)
    {
        const char *text = json_string_value(name);
        if (text == NULL || (strcmp(text, ALL_PACKAGES) != 0 && !requirements_is_name(text)))
            return err_set(err, ERR_INVALID, "sift.py returned an invalid package name");
        buf_printf(&self->no_build, "--only-binary %s\n", text);
    }
    return 0;
}

static void read_notes(const struct build *self, const json_t *notes, struct buf *out)
{
    size_t i;
    const json_t *note;
    json_array_foreach(notes, i, note)
    {
        const char *text = json_string_value(note);
        if (text == NULL || i >= NOTES_MAX || strpbrk(text, "\r\n") != NULL)
            continue;
        owned_buf redacted = BUF_INIT;
        env_settings_redact(self->spec.settings, text, strlen(text), &redacted);
        buf_printf(out, "%.*s\n", NOTE_MAX, buf_str(&redacted));
    }
}

/* Saves the omitted requirements in the work folder. helper.c copies them into the marker file of
 * the finished environment, for its later users. */
static int save_omitted(const struct build *self, struct err *err)
{
    owned_mem char *path = mem_printf("%s/" BUILD_LEFT_OUT, self->spec.work);
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    omitted_put(&self->result.omitted, &out);
    json_out_close_object(&out);
    return file_replace_unsynced(path, text.data, text.len, 0644, err);
}

/* Makes these the lists that the build installs, and records which requested lines they lack. */
static int use_lists(struct build *self, char *requirements_owned, char *constraints_owned,
                     struct err *err)
{
    struct omitted *omitted = &self->result.omitted;
    free(self->requirements);
    free(self->constraints);
    self->spec.requirements = self->requirements = requirements_owned;
    self->spec.constraints = self->constraints = constraints_owned;
    int rc = requirements_check(self->requirements, err);
    if (rc == 0)
        rc = requirements_check(self->constraints, err);
    if (rc != 0)
        return rc;
    buf_clear(&omitted->lines);
    omitted_find(self->wanted, (struct omitted_lists){self->requirements, self->constraints},
                 &omitted->lines);
    omitted->found_ms = clock_wall_ms();
    if (omitted->lines.len > ENV_MISSING_MAX)
        return err_set(err, ERR_TOO_LARGE,
                       "the requirements that cannot be installed have more than 64 KiB");
    return save_omitted(self, err);
}

static bool follows_request(const struct build *self)
{
    const char *wanted = self->spec.leave_out;
    return wanted == NULL || strcmp(wanted, buf_str(&self->result.omitted.lines)) == 0;
}

int build_sift_take(struct build *self, const struct buf *json, struct buf *pins, struct err *err)
{
    struct omitted *omitted = &self->result.omitted;
    owned_json *report = json_in_parse(buf_str(json), json->len, err);
    if (report == NULL)
        return (int)err->code;
    const char *list = json_in_str(report, "requirements", "");
    bool has_pre = str_starts_with(self->spec.requirements, REQUIREMENTS_PRE);
    char *requirements = mem_printf("%s%s%s", has_pre ? REQUIREMENTS_PRE : "", list,
                                    requirements_have(list, "pytest") ? "" : "pytest\n");
    size_t old_notes_len = omitted->notes.len;
    buf_puts(pins, json_in_str(report, "pins", ""));
    read_notes(self, json_object_get(report, "left_out"), &omitted->notes);
    read_notes(self, json_object_get(report, "older"), &omitted->older);
    enum repair_kind repair = repair_kind_of(json_in_int(report, "repair", 0));
    if (repair > omitted->repair) {
        const char *note = json_in_str(report, "repair_note", "");
        omitted->repair = repair;
        buf_clear(&omitted->repair_note);
        env_settings_redact(self->spec.settings, note, strlen(note), &omitted->repair_note);
    }
    omitted->is_from_index |= json_is_true(json_object_get(report, "from_index"));
    int rc = use_lists(self, requirements, mem_strdup(json_in_str(report, "constraints", "")), err);
    if (rc == 0 && !follows_request(self)) {
        const char *note = buf_str(&omitted->notes) + old_notes_len;
        rc = err_set(err, ERR_UNAVAILABLE,
                     "this node cannot install the packages that the project was first prepared "
                     "with: %.*s",
                     (int)strcspn(note, "\n"), note);
    }
    if (rc == 0)
        rc = read_no_build(self, json_object_get(report, "no_build"), err);
    return rc == 0 ? build_inputs_write(self, err) : rc;
}

int build_sift_follow(struct build *self, struct err *err)
{
    owned_buf requirements = BUF_INIT;
    owned_buf constraints = BUF_INIT;
    if (self->spec.leave_out == NULL)
        return 0;
    omitted_apply(self->wanted, self->spec.leave_out, &requirements, &constraints,
                  &self->result.omitted.notes);
    int rc =
        use_lists(self, mem_strdup(buf_str(&requirements)), mem_strdup(buf_str(&constraints)), err);
    if (rc == 0 && !follows_request(self))
        rc = err_set(err, ERR_INVALID, "the packages to leave out are not among the requirements");
    return rc;
}

void build_sift_fini(struct build *self)
{
    free(self->requirements);
    free(self->constraints);
    buf_fini(&self->no_build);
    omitted_fini(&self->result.omitted);
}
