#include "runner/intake/layout/layout.h"

#include "proto/base/mem.h"
#include "runner/intake/layout/layout_internal.h"
#include "runner/intake/layout/submitters.h"

#include <string.h>

#define REFUSED(r, ...) err_refuse(err, ERR_UNPROCESSABLE, (r), __VA_ARGS__)

void layout_note_add_as(struct layout_notes *notes, const char *path, size_t len, const char *why,
                        enum message message)
{
    if (notes->count == LAYOUT_NOTES_MAX) {
        notes->more++;
        return;
    }
    notes->rows = mem_grow(notes->rows, &notes->capacity, notes->count + 1, sizeof *notes->rows);
    notes->rows[notes->count++] = (struct layout_note){mem_strndup(path, len), mem_strdup(why), message};
}

void layout_note_add(struct layout_notes *notes, const char *path, size_t len, const char *why)
{
    layout_note_add_as(notes, path, len, why, MESSAGE_NONE);
}

void layout_project_fail(struct layout_project *project, const char *reason, char *failure_owned)
{
    if (project->failure) {
        free(failure_owned);
        return;
    }
    project->failure = failure_owned;
    project->reason = reason;
}

bool layout_link_stays(const char *path, const char *target)
{
    size_t depth = 0; /* folders between the project's root and the link */
    for (const char *at = path; (at = strchr(at, '/')) != NULL; at++)
        depth++;
    if (target[0] == '\0' || target[0] == '/')
        return false;
    bool descended = false;
    while (*target) {
        size_t len = strcspn(target, "/");
        bool up = len == 2 && target[0] == '.' && target[1] == '.';
        bool here = len == 0 || (len == 1 && target[0] == '.');
        if (up && (descended || depth-- == 0))
            return false;
        descended |= !up && !here;
        target += len + (target[len] == '/');
    }
    return true;
}

static struct layout_project *new_project(struct layout *self, const struct layout_folder *folder,
                                          char *name_owned)
{
    self->projects = mem_grow(self->projects, &self->project_capacity, self->project_count + 1,
                              sizeof *self->projects);
    struct layout_project *project = &self->projects[self->project_count++];
    *project = (struct layout_project){.name = name_owned,
                                       .folder = mem_strndup(folder->path, folder->len),
                                       .first = folder->begin,
                                       .end = folder->end,
                                       .strip = folder->len + (folder->len > 0)};
    return project;
}

/* `named` is the folder that people know the project by; one at the top is called `top`. */
static struct layout_project *add_project(struct layout *self, const struct archive *archive,
                                          const struct layout_folder *folder,
                                          const struct layout_folder *named, const char *top)
{
    const char *base;
    size_t len = layout_base(named, &base);
    owned_mem char *raw = len > 0 ? mem_strndup(base, len) : mem_strdup(top ? top : "project");
    char *name = layout_name_take(self->names, raw);
    if (len > 0 && strcmp(name, raw) != 0)
        layout_note_add(&self->remarks, named->path, named->len,
                        "the project was renamed to a simple and unique name");
    if (!layout_python_below(archive, folder))
        layout_note_add_as(&self->remarks, named->path, named->len, "contains no Python files",
                           MESSAGE_NO_PYTHON);
    struct layout_project *project = new_project(self, folder, name);
    project->student.name = strcmp(name, raw) != 0 ? steal_ptr(&raw) : NULL;
    return project;
}

/* What keep_code() has found outside of a student's project. */
struct outside {
    struct layout_beside beside;
    bool has_given_tests; /* they get the files that they name, so nothing needs a note */
};

/* `outside` is NULL if `what` belongs to no student. */
static void leave_out(struct layout *self, struct archive *archive,
                      const struct layout_folder *what, const char *why, struct outside *outside)
{
    if (outside)
        layout_beside_add(&outside->beside, archive, what);
    for (size_t i = what->begin; i < what->end; i++)
        archive->entries[i].skipped = true;
    if (!outside || !outside->has_given_tests)
        layout_note_add(&self->ignored, what->path, what->len, why);
}

static bool is_within(const struct layout_folder *inner, const struct layout_folder *outer)
{
    return inner->begin >= outer->begin && inner->end <= outer->end && inner->len >= outer->len;
}

/* Leaves out what is in `outer` and not in `inner`, which lies in it, but for `spared`. */
static void leave_out_beside(struct layout *self, struct archive *archive,
                             struct layout_folder outer, const struct layout_folder *inner,
                             const struct layout_folder *spared, const char *why,
                             struct outside *outside)
{
    while (outer.len < inner->len) {
        struct layout_folder next = *inner;
        struct layout_folder child;
        for (size_t at = outer.begin; layout_next(archive, &outer, &at, &child);) {
            if (is_within(inner, &child))
                next = child;
            else if (!spared || !is_within(spared, &child))
                leave_out(self, archive, &child, why, outside);
        }
        outer = next;
    }
}

/* Finds the outermost folder in `outer`, itself included, that has the folder `name`. */
static bool find_holder(const struct archive *archive, const struct layout_folder *outer,
                        const char *name, struct layout_folder *out)
{
    owned_mem char *part = mem_printf("/%s/", name);
    size_t shortest = SIZE_MAX;
    for (size_t i = outer->begin; i < outer->end; i++) {
        owned_mem char *path = mem_printf("/%s", archive->entries[i].path);
        const char *at = strstr(path + outer->len + (outer->len > 0), part);
        if (!at || archive->entries[i].skipped || (size_t)(at - path) >= shortest)
            continue;
        shortest = (size_t)(at - path);
        *out = shortest > 0 ? layout_at(archive, archive->entries[i].path, shortest - 1) : *outer;
    }
    return shortest != SIZE_MAX;
}

/* Leaves out what lies beside the way from `outer` to `code`, but for the data of the code. Returns
 * the root of the project: the innermost folder that has both. Fills `outside`, whose `beside`
 * the project takes over. */
static struct layout_folder keep_code(struct layout *self, struct archive *archive,
                                      struct layout_folder outer, const struct layout_folder *code,
                                      bool has_given_tests, const struct layout_spec *spec,
                                      struct outside *outside)
{
    const char *folder = spec->folder;
    *outside = (struct outside){
        .beside = {.strip = outer.len + (outer.len > 0), .keeps_folder = spec->keeps_folder},
        .has_given_tests = has_given_tests};
    struct layout_folder root = *code;
    if (folder && find_holder(archive, &outer, folder, &root)) {
        leave_out_beside(self, archive, outer, &root, NULL, "beside the project", outside);
        return root;
    }
    __attribute__((cleanup(layout_data_fini))) struct layout_data data;
    layout_data_init(&data, archive, code, has_given_tests);
    while (outer.len < code->len) {
        struct layout_folder next = *code;
        struct layout_folder child;
        for (size_t at = outer.begin; layout_next(archive, &outer, &at, &child);) {
            if (is_within(code, &child))
                next = child;
            else if (!folder && !layout_data_has(&data, &child))
                leave_out(self, archive, &child, "beside the code", outside);
            else if (outer.len < root.len)
                root = outer;
        }
        outer = next;
    }
    return root;
}

/* The instructor's tests keep their folder, as those that are sent apart do. */
static void add_tests(struct layout *self, struct archive *archive,
                      const struct layout_folder *tests, bool has_others)
{
    if (has_others) {
        leave_out(self, archive, tests, "not used: the tests that were sent separately count", NULL);
        return;
    }
    const char *base;
    struct layout_project *project = new_project(self, tests, layout_name_take(self->names, "tests"));
    project->strip = tests->len - layout_base(tests, &base);
    project->is_tests = true;
    self->has_tests = true;
    layout_note_add(&self->remarks, tests->path, tests->len,
                    "the instructor's tests; they run in every project");
}

static void name_student(struct layout *self, struct layout_project *project,
                         const struct layout_folder *folder, const struct layout_download *download)
{
    const char *base;
    size_t len = layout_base(folder, &base);
    const struct layout_student *student = layout_download_student(download, base, len);
    if (student) {
        project->source = student->source ? mem_strdup(student->source) : NULL;
        student_facts_fini(&project->student);
        project->student = student_facts_copy(&student->facts);
    } else if (download->platform == PLATFORM_GRADESCOPE) {
        layout_note_add(&self->remarks, folder->path, folder->len,
                        "no name for it can be read from " SUBMITTERS_FILE
                        "; send that file as Gradescope wrote it");
    }
}

static int add_student(struct layout *self, struct archive *archive,
                       const struct layout_folder *student, const struct layout_spec *spec,
                       bool has_given_tests, struct err *err)
{
    if (self->project_count - self->has_tests >= LAYOUT_PROJECTS_MAX)
        return REFUSED("archive-too-many-projects", "the archive has more than %d projects",
                       LAYOUT_PROJECTS_MAX);
    struct layout_folder home = layout_home(archive, student);
    struct outside outside;
    struct layout_folder root =
        keep_code(self, archive, *student, &home, has_given_tests, spec, &outside);
    struct layout_project *project = add_project(self, archive, &root, student, NULL);
    project->beside = outside.beside;
    if (spec->download)
        name_student(self, project, student, spec->download);
    return 0;
}

/* Each folder of a shelf is a project, but for `tests` (NULL for none), which can also lie beside
 * the shelf. Projects are added in tree order. */
static int add_shelf(struct layout *self, struct archive *archive,
                     const struct layout_folder *shelf, const struct layout_folder *tests,
                     const struct layout_spec *spec, struct err *err)
{
    static const char why[] = "beside the projects";
    bool is_inside = tests && is_within(tests, shelf);
    leave_out_beside(self, archive, layout_top(archive), shelf, tests, why, NULL);
    if (tests && !is_inside && tests->begin < shelf->begin)
        add_tests(self, archive, tests, spec->has_tests);
    struct layout_folder child;
    for (size_t at = shelf->begin; layout_next(archive, shelf, &at, &child);) {
        const char *base;
        layout_base(&child, &base);
        int rc = 0;
        if (is_inside && child.begin == tests->begin)
            add_tests(self, archive, tests, spec->has_tests);
        else if (!layout_is_folder(archive, &child) || base[0] == '.')
            leave_out(self, archive, &child, why, NULL);
        else
            rc = add_student(self, archive, &child, spec, tests || spec->has_tests, err);
        if (rc)
            return rc;
    }
    if (tests && !is_inside && tests->begin > shelf->begin)
        add_tests(self, archive, tests, spec->has_tests);
    return 0;
}

/* One wrapping folder is dropped, but not one that is meant to be laid over its like. */
static void find_overlay(struct layout *self, const struct archive *archive)
{
    struct layout_folder folder = layout_top(archive);
    struct layout_folder child;
    struct layout_folder second;
    size_t at = 0;
    if (layout_next(archive, &folder, &at, &child) && layout_is_folder(archive, &child) &&
        !layout_is_part(&child) && !layout_is_tests(&child) &&
        !layout_next(archive, &folder, &at, &second))
        folder = child;
    new_project(self, &folder, mem_strdup("overlay"));
}
/* What an upload of one project is called after: its folder, or the first on the way to it that
 * holds anything else. Of the top's own files nothing is said. */
struct way {
    struct layout_folder at;
    struct layout_folder named;
    bool is_named;
    bool may_be_class;
};

static void go_into(struct way *self, const struct archive *archive,
                    const struct layout_folder *inner)
{
    struct layout_folder child;
    bool is_shared = false;
    for (size_t at = self->at.begin; layout_next(archive, &self->at, &at, &child);) {
        const char *base;
        layout_base(&child, &base);
        is_shared |= base[0] != '.' && !is_within(inner, &child) &&
                     (self->at.len > 0 || layout_is_folder(archive, &child));
    }
    if (is_shared && !self->is_named) {
        self->named = self->at;
        self->is_named = true;
    }
    self->may_be_class |= layout_may_be_class(archive, &self->at);
    self->at = *inner;
}

static void add_whole(struct layout *self, struct archive *archive, struct way *way,
                      const struct layout_spec *spec)
{
    way->may_be_class |= layout_may_be_class(archive, &way->at);
    if (spec->layout == INTAKE_LAYOUT_CLASS)
        layout_note_add(&self->remarks, "", 0,
                        "one project: the folders do not look like projects");
    else if (way->may_be_class && spec->layout == INTAKE_LAYOUT_AUTO)
        layout_note_add(&self->remarks, "", 0,
                        "one project; if each of its folders is a project, set layout to class");
    struct outside outside;
    struct layout_folder root = keep_code(self, archive, layout_top(archive), &way->at,
                                          spec->has_tests, spec, &outside);
    struct layout_project *project =
        add_project(self, archive, &root, way->is_named ? &way->named : &way->at, spec->name);
    project->beside = outside.beside;
}

static bool is_download(const struct layout_spec *spec)
{
    return spec->download && spec->download->platform;
}

static char *describe_class(const struct layout *self, const struct layout_spec *spec)
{
    size_t count = 0;
    for (size_t i = 0; i < self->project_count; i++)
        count += !self->projects[i].is_tests;
    const char *ending = count == 1 ? "" : "s";
    if (is_download(spec))
        return mem_printf("%zu project%s: one per student, recognised by the file names of %s",
                          count, ending, platform_title(spec->download->platform));
    bool is_sure = spec->layout == INTAKE_LAYOUT_CLASS || count == 1;
    return mem_printf("%zu project%s: one per folder%s", count, ending,
                      is_sure ? "" : "; if they are parts of one project, set layout to one");
}

/* The number of projects stands in front of the other remarks. */
static int add_class(struct layout *self, struct archive *archive,
                     const struct layout_folder *shelf, const struct layout_folder *tests,
                     const struct layout_spec *spec, struct err *err)
{
    layout_note_add(&self->remarks, "", 0, "");
    int rc = add_shelf(self, archive, shelf, tests, spec, err);
    free(self->remarks.rows[0].why);
    self->remarks.rows[0].why = describe_class(self, spec);
    return rc;
}

/* Whether the upload is known to be a class: it was said, or the names of its files say it. */
static bool is_class(const struct archive *archive, const struct layout_spec *spec,
                     struct layout_folder *shelf)
{
    if (is_download(spec))
        *shelf = layout_at(archive, spec->download->folder, strlen(spec->download->folder));
    return is_download(spec) ||
           (spec->layout == INTAKE_LAYOUT_CLASS && layout_class(archive, shelf));
}

static int find_projects(struct layout *self, struct archive *archive,
                         const struct layout_spec *spec, struct err *err)
{
    struct way way = {.at = layout_top(archive)};
    struct layout_folder inner;
    struct layout_folder tests;
    enum layout_shape shape;
    if (is_class(archive, spec, &inner)) {
        bool has_tests = layout_find_tests(archive, &inner, &tests);
        return add_class(self, archive, &inner, has_tests ? &tests : NULL, spec, err);
    }
    while ((shape = layout_judge(archive, &way.at, &inner)) == LAYOUT_WRAPPER)
        go_into(&way, archive, &inner);
    if (shape == LAYOUT_SHELF && spec->layout != INTAKE_LAYOUT_ONE)
        return add_class(self, archive, &way.at, NULL, spec, err);
    if (spec->layout == INTAKE_LAYOUT_ONE) {
        inner = layout_home(archive, &way.at);
        go_into(&way, archive, &inner);
    }
    add_whole(self, archive, &way, spec);
    return 0;
}

int layout_find(struct layout *self, struct archive *archive, const struct layout_spec *spec,
                struct err *err)
{
    *self = (struct layout){.names = json_object()};
    for (size_t i = 0; spec->download && i < spec->download->left_out.count; i++) {
        const struct layout_note *note = &spec->download->left_out.rows[i];
        layout_note_add(&self->ignored, note->path, strlen(note->path), note->why);
    }
    self->ignored.more = spec->download ? spec->download->left_out.more : 0;
    if (!spec->is_exact)
        layout_skip(archive, &self->ignored);
    struct layout_folder top = layout_top(archive);
    struct layout_folder first;
    size_t at = 0;
    if (!layout_next(archive, &top, &at, &first))
        return REFUSED("archive-empty", "the archive contains only %s",
                       self->ignored.count > 0 ? self->ignored.rows[0].why : "its top folder");
    int rc = 0;
    if (spec->overlay)
        find_overlay(self, archive);
    else if (spec->whole || spec->layout == INTAKE_LAYOUT_WHOLE)
        add_project(self, archive, &top, &top, spec->name);
    else
        rc = find_projects(self, archive, spec, err);
    size_t tests = self->project_count > 0 && self->projects[0].is_tests;
    if (!rc && self->project_count == tests)
        return REFUSED("archive-empty", "the archive contains no folder that could be a project");
    return rc ? rc : layout_tally(self, archive, spec, err);
}

void layout_notes_fini(struct layout_notes *self)
{
    for (size_t i = 0; i < self->count; i++) {
        free(self->rows[i].path);
        free(self->rows[i].why);
    }
    free(self->rows);
}

void layout_fini(struct layout *self)
{
    for (size_t i = 0; i < self->project_count; i++) {
        free(self->projects[i].name);
        free(self->projects[i].folder);
        free(self->projects[i].failure);
        free(self->projects[i].source);
        free(self->projects[i].left_out);
        layout_beside_fini(&self->projects[i].beside);
        student_facts_fini(&self->projects[i].student);
    }
    json_decref(self->names);
    free(self->projects);
    layout_notes_fini(&self->ignored);
    layout_notes_fini(&self->remarks);
    *self = (struct layout){0};
}
