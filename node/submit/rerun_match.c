/* rerun_match: matching takes one pass for each kind of key, from the most to the least reliable. A
 * pass indexes the unpaired projects of both sides in hash tables (JSON objects), and pairs two
 * projects only if their key is unique on each side. A "platform" is the learning platform from
 * which the projects were downloaded. */
#include "node/submit/rerun_match.h"

#include "node/marks/student.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "runner/intake/layout/fold.h"

#include <ctype.h>
#include <string.h>

#define AMBIGUOUS (-1) /* replaces a project's index in a table if several have the key */

/* The keys by which projects are paired, in the order in which they are tried. */
enum key { KEY_ID, KEY_DISPLAY_NAME, KEY_DISPLAY_NAME_FOLDED, KEY_NAME_FOLDED, KEYS };

struct person {
    enum platform platform;
    char *keys[KEYS]; /* owned; only keys[KEY_ID] can be NULL */
    bool is_paired;
};

struct side {
    struct person *people;
    size_t count;
};

struct match {
    struct side earlier;
    struct side sent;
    size_t *earlier_of;
};

/* ---- keys ------------------------------------------------------------------------------------ */

/* Returns an owned, case-folded copy of the name. */
static char *fold_name(const char *name)
{
    char out[2 * STUDENT_TEXT];
    fold_path(name, out, sizeof out);
    return mem_strdup(out);
}

/* Returns the student's platform and id as an owned key, or NULL. In Blackboard's file names, the
 * boundary between the assignment's title and the user name depends on the other files of a
 * download, so both together serve as the id. */
static char *id_key(const struct doc_project *project, const struct student *student)
{
    const char *platform = platform_key(student->platform);
    struct platform_name read;
    if (student->platform == PLATFORM_BLACKBOARD && platform_read(project->source, &read))
        return mem_printf("%s %.*s", platform, read.who.len, project->source + read.who.at);
    return student->id[0] ? mem_printf("%s %s", platform, student->id) : NULL;
}

/* Returns an owned table that maps `key` of each unpaired person to the person's index. */
static json_t *index_unpaired(const struct side *side, enum key key)
{
    json_t *table = json_object();
    for (size_t i = 0; i < side->count; i++) {
        const char *text = side->people[i].keys[key];
        if (text && !side->people[i].is_paired)
            json_object_set_new_nocheck(
                table, text,
                json_integer(json_object_get(table, text) ? AMBIGUOUS : (json_int_t)i));
    }
    return table;
}

static size_t find_only(const json_t *table, const char *text)
{
    const json_t *found = text ? json_object_get(table, text) : NULL;
    return found && json_integer_value(found) != AMBIGUOUS ? (size_t)json_integer_value(found)
                                                           : RERUN_UNMATCHED;
}

/* Discards ids that several projects share. That happens if the name of their upload merely looks
 * like a platform's file name. */
static void drop_shared_ids(struct side *self)
{
    owned_json *ids = index_unpaired(self, KEY_ID);
    for (size_t i = 0; i < self->count; i++)
        if (find_only(ids, self->people[i].keys[KEY_ID]) != i)
            free(steal_ptr(&self->people[i].keys[KEY_ID]));
}

static void side_init(struct side *self, const struct doc_project *projects, size_t count)
{
    *self = (struct side){.people = mem_new_array(count + 1, sizeof *self->people), .count = count};
    for (size_t i = 0; i < count; i++) {
        struct student student;
        student_read_stored(&projects[i], &student);
        self->people[i] =
            (struct person){.platform = student.platform,
                            .keys = {[KEY_ID] = id_key(&projects[i], &student),
                                     [KEY_DISPLAY_NAME] = mem_strdup(student.name),
                                     [KEY_DISPLAY_NAME_FOLDED] = fold_name(student.name),
                                     [KEY_NAME_FOLDED] = fold_name(projects[i].name)}};
    }
    drop_shared_ids(self);
}

static void side_fini(struct side *self)
{
    for (size_t i = 0; i < self->count; i++)
        for (size_t key = 0; key < KEYS; key++)
            free(self->people[i].keys[key]);
    free(self->people);
}

/* ---- pairs ----------------------------------------------------------------------------------- */

static bool have_different_ids(const struct person *a, const struct person *b)
{
    return a->platform == b->platform && a->keys[KEY_ID] && b->keys[KEY_ID] &&
           strcmp(a->keys[KEY_ID], b->keys[KEY_ID]) != 0;
}

static void pair_projects(struct match *self, size_t sent, size_t earlier)
{
    if (earlier == RERUN_UNMATCHED || self->sent.people[sent].is_paired ||
        have_different_ids(&self->sent.people[sent], &self->earlier.people[earlier]))
        return;
    self->sent.people[sent].is_paired = self->earlier.people[earlier].is_paired = true;
    self->earlier_of[sent] = earlier;
}

/* Pairs the people whose key nobody else on their side has. */
static void pair_by(struct match *self, enum key key)
{
    owned_json *earlier = index_unpaired(&self->earlier, key);
    owned_json *sent = index_unpaired(&self->sent, key);
    for (size_t i = 0; i < self->sent.count; i++) {
        const char *text = self->sent.people[i].keys[key];
        if (find_only(sent, text) == i)
            pair_projects(self, i, find_only(earlier, text));
    }
}

/* Tries each component of the only project's path as a name. In "corrections/ana" and "ana/code",
 * unpacking cannot tell which folder names the student. */
static void pair_by_folder(struct match *self, const char *folder)
{
    owned_json *display_names = index_unpaired(&self->earlier, KEY_DISPLAY_NAME_FOLDED);
    owned_json *names = index_unpaired(&self->earlier, KEY_NAME_FOLDED);
    owned_mem char *path = mem_strdup(folder);
    for (char *rest = path; rest;) {
        owned_mem char *part = fold_name(strsep(&rest, "/"));
        pair_projects(self, 0, find_only(display_names, part));
        pair_projects(self, 0, find_only(names, part));
    }
}

static void pair_single_project(struct match *self, const char *folder)
{
    bool is_of_platform = self->sent.people[0].platform != PLATFORM_NONE;
    if (folder && !is_of_platform)
        pair_by_folder(self, folder);
    if (self->earlier.count == 1 &&
        !(is_of_platform && self->earlier.people[0].platform != PLATFORM_NONE))
        pair_projects(self, 0, 0);
}

static int check_namesakes(const struct match *self, struct err *err)
{
    owned_json *display_names = index_unpaired(&self->earlier, KEY_DISPLAY_NAME_FOLDED);
    for (size_t i = 0; i < self->sent.count; i++) {
        const struct person *person = &self->sent.people[i];
        const json_t *found = json_object_get(display_names, person->keys[KEY_DISPLAY_NAME_FOLDED]);
        if (!person->is_paired && !person->keys[KEY_ID] && json_integer_value(found) == AMBIGUOUS)
            return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable",
                              "the earlier evaluation has more than one student \"%s\"; send the "
                              "platform's download, or give the folder the name of the project",
                              person->keys[KEY_DISPLAY_NAME]);
    }
    return 0;
}

int rerun_match(const struct doc_req *earlier, const struct doc_req *sent, const char *folder,
                size_t *earlier_of, struct err *err)
{
    struct match self = {.earlier_of = earlier_of};
    side_init(&self.earlier, earlier->projects, doc_student_count(earlier));
    side_init(&self.sent, sent->projects, sent->project_count);
    for (size_t i = 0; i < sent->project_count; i++)
        earlier_of[i] = RERUN_UNMATCHED;
    for (enum key key = 0; key < KEYS; key++)
        pair_by(&self, key);
    if (sent->project_count == 1)
        pair_single_project(&self, folder);
    int rc = err ? check_namesakes(&self, err) : 0;
    side_fini(&self.earlier);
    side_fini(&self.sent);
    return rc;
}

const char *rerun_find_inner(const char *folder, const struct doc_project *project)
{
    if (!folder || project->student.platform)
        return NULL;
    owned_mem char *name = fold_name(project->student.name ? project->student.name : project->name);
    for (const char *slash; (slash = strchr(folder, '/')) != NULL; folder = slash + 1) {
        owned_mem char *part = mem_strndup(folder, (size_t)(slash - folder));
        owned_mem char *folded = fold_name(part);
        if (strcmp(folded, name) == 0)
            return slash + 1;
    }
    return NULL;
}

/* Returns the length of a name without an ending such as "_v2". */
static size_t measure_stem(const char *name)
{
    size_t len = strlen(name), at = len;
    while (at > 0 && isdigit((unsigned char)name[at - 1]))
        at--;
    return at < len && at > 2 && name[at - 1] == 'v' && strchr(" -_.", name[at - 2]) ? at - 2 : len;
}

/* "hw3-fixed" is a version of "hw3", and "hw_v2" of "hw_v1". "ana-silva" is none of "ana", nor
 * "team1-2" of "team1". */
static bool is_version_of(const char *name, const char *base)
{
    size_t len = measure_stem(base);
    return len > 0 && strncmp(name, base, len) == 0 &&
           (measure_stem(name) == len ||
            (isdigit((unsigned char)base[len - 1]) && strspn(name + len, " -_.") > 0 &&
             !isdigit((unsigned char)name[len + 1])));
}

bool rerun_is_same_folder(const char *a, const char *b)
{
    owned_mem char *first = fold_name(a);
    owned_mem char *second = fold_name(b);
    for (char *left = first, *right = second; left && right;) {
        const char *one = strsep(&left, "/"), *other = strsep(&right, "/");
        if (!is_version_of(one, other) && !is_version_of(other, one))
            return false;
    }
    return true;
}
