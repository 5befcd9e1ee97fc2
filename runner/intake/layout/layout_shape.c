/* What a folder of the archive is to a person: a project, a wrapper, or a shelf of projects. */
#include "runner/intake/layout/layout_internal.h"
#include "runner/intake/layout/nested.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

struct layout_folder layout_top(const struct archive *archive)
{
    return (struct layout_folder){.path = "", .end = archive->count};
}

struct layout_folder layout_at(const struct archive *archive, const char *path, size_t len)
{
    size_t begin = archive_folder_begin(archive, path, len);
    return (struct layout_folder){path, len, begin, archive_folder_end(archive, begin, path, len)};
}

bool layout_next(const struct archive *archive, const struct layout_folder *folder, size_t *at,
                 struct layout_folder *child)
{
    for (; *at < folder->end; (*at)++) {
        const struct archive_entry *entry = &archive->entries[*at];
        if (entry->skipped || entry->path_len <= folder->len)
            continue;
        size_t start = folder->len + (folder->len > 0);
        const char *slash = strchr(entry->path + start, '/');
        size_t len = slash ? (size_t)(slash - entry->path) : entry->path_len;
        *child = (struct layout_folder){entry->path, len, *at,
                                        archive_folder_end(archive, *at, entry->path, len)};
        *at = child->end;
        return true;
    }
    return false;
}

bool layout_is_folder(const struct archive *archive, const struct layout_folder *child)
{
    const struct archive_entry *entry = &archive->entries[child->begin];
    return entry->path_len > child->len || entry->kind == ARCHIVE_FOLDER;
}

const struct archive_entry *layout_in(const struct archive *archive,
                                      const struct layout_folder *folder, const char *file)
{
    char path[2 * ARCHIVE_PATH_MAX];
    snprintf(path, sizeof path, "%.*s%s%s", (int)folder->len, folder->path, folder->len ? "/" : "",
             file);
    return archive_find(archive, path);
}

static const char *last_part(const struct archive_entry *entry)
{
    const char *slash = strrchr(entry->path, '/');
    return slash ? slash + 1 : entry->path;
}

unsigned layout_python_below(const struct archive *archive, const struct layout_folder *folder)
{
    unsigned found = 0;
    for (size_t i = folder->begin; i < folder->end && found != LAYOUT_PYTHON_ALL; i++) {
        const struct archive_entry *entry = &archive->entries[i];
        if (entry->skipped || entry->kind == ARCHIVE_FOLDER)
            continue;
        const char *base = last_part(entry);
        found |= layout_python(base, strlen(base));
        if (entry->fault && nested_stem(base, strlen(base)))
            found |= LAYOUT_CODE; /* what a student handed in and cannot be opened */
    }
    return found;
}

/* A folder of tests, or src: a part of what it lies in, and never a project. Other words for tests
 * can be a student's name, too, so there the tests themselves are asked for. */
static bool is_part(const struct archive *archive, const struct layout_folder *child)
{
    bool is_plain = layout_is_part(child);
    if (!is_plain && !layout_is_tests(child))
        return false;
    return layout_python_below(archive, child) & (is_plain ? LAYOUT_PYTHON : LAYOUT_TESTS);
}

/* What is directly in a folder. Hidden folders are not looked at, parts are only marks. */
struct facts {
    bool is_marked;  /* settings, requirements, tests or a part: only a project has them */
    bool has_python; /* any Python file */
    size_t files;
    size_t folders;
    size_t pieces;              /* folders that are called as parts of a program are */
    size_t coded;               /* folders with Python in them */
    size_t packages;            /* of these, those with __init__.py: imported by their names */
    size_t tested;              /* of these, those with tests in them */
    size_t only_tests;          /* of these, those with nothing else */
    size_t named;               /* of these, those that are called as parts of a program are */
    size_t notebooks;           /* of the named ones, those with nothing but notebooks */
    struct layout_folder last;  /* folder */
    struct layout_folder home;  /* the last one with Python */
    struct layout_folder tests; /* the last one with nothing else */
};

static void look_at_folder(const struct archive *archive, const struct layout_folder *child,
                           struct facts *facts)
{
    const char *base;
    layout_base(child, &base);
    if (base[0] == '.')
        return;
    if (is_part(archive, child)) {
        facts->is_marked = true;
        return;
    }
    unsigned found = layout_python_below(archive, child);
    facts->folders++;
    facts->pieces += layout_is_piece(child);
    facts->last = *child;
    if (!found)
        return;
    bool is_notebooks = found == LAYOUT_NOTEBOOK && layout_is_piece(child);
    if (!is_notebooks || facts->coded == 0)
        facts->home = *child;
    facts->notebooks += is_notebooks;
    facts->coded++;
    facts->named += layout_is_piece(child);
    facts->packages += layout_in(archive, child, "__init__.py") != NULL;
    facts->tested += (found & LAYOUT_TESTS) != 0;
    if ((found & LAYOUT_TESTS) && !(found & (LAYOUT_CODE | LAYOUT_NOTEBOOK))) {
        facts->only_tests++;
        facts->tests = *child;
    }
}

static struct facts look(const struct archive *archive, const struct layout_folder *folder)
{
    struct facts facts = {0};
    bool has_notebook = false;
    struct layout_folder child;
    for (size_t at = folder->begin; layout_next(archive, folder, &at, &child);) {
        if (layout_is_folder(archive, &child)) {
            look_at_folder(archive, &child, &facts);
            continue;
        }
        const char *base;
        size_t len = layout_base(&child, &base);
        unsigned python = layout_python(base, len);
        facts.files++;
        facts.has_python |= (python & LAYOUT_PYTHON) != 0;
        has_notebook |= python == LAYOUT_NOTEBOOK;
        facts.is_marked |= (python & (LAYOUT_TESTS | LAYOUT_FIXTURES)) ||
                           layout_is_settings(base, len) || layout_is_requirements(base, len);
    }
    /* A single folder with code and its tests is the project, whatever notebooks lie beside it. */
    if (facts.tested == 1 && facts.only_tests == 0 && facts.coded - facts.notebooks == 1) {
        facts.coded = 1;
        facts.named -= facts.notebooks;
        return facts;
    }
    /* Beside several folders with code, a notebook may be the handout of a class. */
    facts.has_python |= has_notebook && facts.coded < 2;
    return facts;
}

bool layout_has_python(const struct archive *archive, const struct layout_folder *folder)
{
    struct facts facts = look(archive, folder);
    return facts.is_marked || facts.has_python;
}

/* Whether two folders are projects without a doubt, though files of Python lie beside them. */
static bool has_projects(const struct archive *archive, const struct layout_folder *folder)
{
    unsigned count = 0;
    struct layout_folder child;
    for (size_t at = folder->begin; count < 2 && layout_next(archive, folder, &at, &child);)
        count += layout_is_folder(archive, &child) && look(archive, &child).is_marked;
    return count == 2 && !layout_is_joined(archive, folder);
}

/* Whether a folder has a module such as test_calc.py, and calc.py lies beside the folder. */
static bool tests_neighbours(const struct archive *archive, const struct layout_folder *folder,
                             const struct layout_folder *tests)
{
    static const char begin[] = "test_";
    size_t looked_at = 0;
    for (size_t i = tests->begin; i < tests->end && looked_at < 100; i++) {
        const char *test = last_part(&archive->entries[i]);
        if (strncasecmp(test, begin, strlen(begin)) != 0)
            continue;
        looked_at++;
        for (size_t at = folder->begin; at < folder->end; at++)
            if ((at < tests->begin || at >= tests->end) &&
                strcasecmp(last_part(&archive->entries[at]), test + strlen(begin)) == 0)
                return true;
    }
    return false;
}

/* Whether several folders are parts of one project: a single one with Python and what goes with it,
 * what is called parts of a program, code beside its tests, and what imports one another. */
static bool is_whole(const struct archive *archive, const struct layout_folder *folder,
                     const struct facts *facts)
{
    if (facts->coded == 1 || (facts->named > 0 && facts->coded - facts->named < 2))
        return true;
    if (facts->tested == 1 && facts->only_tests == 1 &&
        tests_neighbours(archive, folder, &facts->tests))
        return true;
    return layout_is_joined(archive, folder);
}

enum layout_shape layout_judge(const struct archive *archive, const struct layout_folder *folder,
                               struct layout_folder *inner)
{
    struct facts facts = look(archive, folder);
    if (facts.is_marked || facts.folders == 0 ||
        (facts.has_python && !has_projects(archive, folder)))
        return LAYOUT_PROJECT;
    *inner = facts.coded > 0 ? facts.home : facts.last;
    if (facts.coded == 0)
        return facts.folders == 1 ? LAYOUT_WRAPPER : LAYOUT_SHELF;
    if (!is_whole(archive, folder, &facts))
        return LAYOUT_SHELF;
    if (facts.coded > 1)
        return LAYOUT_PROJECT;
    bool is_alone = folder->len == 0 && facts.folders + facts.files == 1;
    return facts.packages == 0 || is_alone ? LAYOUT_WRAPPER : LAYOUT_PROJECT;
}

struct layout_folder layout_home(const struct archive *archive, const struct layout_folder *folder)
{
    struct layout_folder home = *folder;
    for (;;) {
        struct facts facts = look(archive, &home);
        if (facts.is_marked || facts.has_python || facts.coded != 1 || facts.packages == 1)
            return home;
        home = facts.home;
    }
}

static bool has_settings(const struct archive *archive, const struct layout_folder *folder)
{
    struct layout_folder file;
    for (size_t at = folder->begin; layout_next(archive, folder, &at, &file);) {
        const char *base;
        size_t len = layout_base(&file, &base);
        if (!layout_is_folder(archive, &file) && layout_is_settings(base, len))
            return true;
    }
    return false;
}

/* A program says what it is by its settings, its main file or its packages. */
bool layout_may_be_class(const struct archive *archive, const struct layout_folder *folder)
{
    struct facts facts = look(archive, folder);
    if (has_settings(archive, folder))
        return false;
    if (facts.coded - facts.packages > 1)
        return true;
    if (!facts.is_marked && !facts.has_python && facts.coded > 0 && facts.folders > 1)
        return true;
    return facts.coded == 1 && facts.packages == 0 && layout_may_be_class(archive, &facts.home);
}

/* Whether the folders in it are one student's code and what goes with it: code and data, hw1 and
 * report. */
static bool has_pieces(const struct layout_folder *folder, const struct facts *facts)
{
    return facts->coded == 1 && facts->folders > 1 && !layout_is_shelf(folder) &&
           (facts->named == 1 || facts->pieces == facts->folders - 1);
}

bool layout_class(const struct archive *archive, struct layout_folder *shelf)
{
    struct layout_folder at = *shelf = layout_top(archive);
    for (;;) {
        struct facts facts = look(archive, &at);
        bool is_student = has_settings(archive, &at) || has_pieces(&at, &facts) ||
                          (facts.has_python && !has_projects(archive, &at));
        if (facts.folders == 0 || (at.len > 0 && is_student))
            return at.len > 0;
        if (facts.folders > 1) {
            *shelf = at;
            return true;
        }
        if (layout_is_shelf(&at) && !layout_is_piece(&facts.last))
            *shelf = at;
        at = facts.last;
    }
}

bool layout_find_tests(const struct archive *archive, const struct layout_folder *shelf,
                       struct layout_folder *tests)
{
    for (struct layout_folder beside = *shelf;;) {
        for (size_t at = beside.begin; layout_next(archive, &beside, &at, tests);)
            if (layout_is_folder(archive, tests) && layout_is_tests(tests) &&
                (layout_python_below(archive, tests) & (LAYOUT_TESTS | LAYOUT_FIXTURES)))
                return true;
        if (beside.len == 0)
            return false;
        const char *base;
        size_t len = beside.len - layout_base(&beside, &base);
        beside = layout_at(archive, beside.path, len > 0 ? len - 1 : 0);
    }
}
