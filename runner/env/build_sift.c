/* What of a list can be installed, where all of it cannot: sift.py says it, and is checked here. */
#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "runner/env/build_inner.h"
#include "runner/env/requirements.h"

#include <string.h>

#define ROUNDS_MAX                                                                                 \
    4 /* a package more that fails to build needs another one; the last builds none */
#define ALL       ":all:"
#define NOTES_MAX 200
#define NOTE_MAX  600

bool build_may_sift(const struct build *self, const struct diagnosis *blame)
{
    return !self->spec.is_strict && !blame->is_cluster && self->step != BUILD_SIFT &&
           self->sifted < ROUNDS_MAX && strcmp(blame->reason, "package-hash") != 0 &&
           strcmp(blame->reason, "package-too-large") != 0;
}

int build_sift_prepare(struct build *self, const char *output, struct err *err)
{
    owned_mem char *path = mem_printf("%s/in/failed.txt", self->spec.work);
    buf_clear(&self->pins);
    if (++self->sifted == ROUNDS_MAX)
        buf_printf(&self->no_build, "--only-binary " ALL "\n");
    int rc = build_inputs_write(self, err);
    return rc == 0 ? file_replace(path, output, strlen(output), 0644, err) : rc;
}

/* A name for an option of the installer's. */
static int take_no_build(struct build *self, const json_t *names, struct err *err)
{
    size_t i;
    const json_t *name;
    buf_clear(&self->no_build);
    json_array_foreach(names, i, name)
    {
        const char *text = json_string_value(name);
        if (text == NULL || (strcmp(text, ALL) != 0 && !requirements_is_name(text)))
            return err_set(err, ERR_INVALID, "sift.py returned an invalid package name");
        buf_printf(&self->no_build, "--only-binary %s\n", text);
    }
    return 0;
}

static void take_notes(struct build *self, const json_t *notes)
{
    size_t i;
    const json_t *note;
    json_array_foreach(notes, i, note)
    {
        const char *text = json_string_value(note);
        if (text != NULL && i < NOTES_MAX && strpbrk(text, "\r\n") == NULL)
            buf_printf(&self->left_out, "%.*s\n", NOTE_MAX, text);
    }
}

/* The marker tells it too, for those who find this environment: helper.c. */
static int keep_notes(const struct build *self, struct err *err)
{
    owned_mem char *path = mem_printf("%s/" BUILD_LEFT_OUT, self->spec.work);
    return file_replace(path, buf_str(&self->left_out), self->left_out.len, 0644, err);
}

int build_sift_take(struct build *self, const struct buf *json, struct buf *pins, struct err *err)
{
    bool allow_urls = self->spec.config->allow_urls;
    owned_json *found = json_in_parse(buf_str(json), json->len, err);
    if (found == NULL)
        return (int)err->code;
    const char *list = json_in_str(found, "requirements", "");
    bool has_pre =
        strncmp(self->spec.requirements, REQUIREMENTS_PRE, strlen(REQUIREMENTS_PRE)) == 0;
    char *requirements = mem_printf("%s%s%s", has_pre ? REQUIREMENTS_PRE : "", list,
                                    requirements_have(list, "pytest") ? "" : "pytest\n");
    char *constraints = mem_strdup(json_in_str(found, "constraints", ""));
    free(self->requirements);
    free(self->constraints);
    self->spec.requirements = self->requirements = requirements;
    self->spec.constraints = self->constraints = constraints;
    buf_puts(pins, json_in_str(found, "pins", ""));
    take_notes(self, json_object_get(found, "left_out"));
    int rc = requirements_check(requirements, allow_urls, err);
    if (rc == 0)
        rc = requirements_check(constraints, allow_urls, err);
    if (rc == 0)
        rc = take_no_build(self, json_object_get(found, "no_build"), err);
    if (rc == 0)
        rc = keep_notes(self, err);
    return rc == 0 ? build_inputs_write(self, err) : rc;
}

void build_sift_fini(struct build *self)
{
    free(self->requirements);
    free(self->constraints);
    buf_fini(&self->no_build);
    buf_fini(&self->left_out);
}
