/* Turns a course platform's download of all submissions into one folder for each student.
 *
 * Moodle, Canvas and others encode the student in each name, as in "silvaana_10231_884411_calc.py".
 * This file descends through wrapping folders, parses the names, and checks that enough of them
 * follow one platform's scheme. It then groups them by student, keeps each student's last attempt,
 * and renames the entries to "silvaana/calc.py". Only the list of entries changes. */
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"
#include "runner/intake/layout/layout_internal.h"
#include "runner/intake/layout/layout_platform.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

/* A file or folder that a platform has named. It covers the archive's entries [begin, end). */
struct item {
    struct platform_name name;
    const char *base; /* its base name, to which the offsets in `name` refer */
    size_t begin;
    size_t end;
    uint16_t path_len; /* the length of the item's own path */
    bool is_folder;
    bool is_dropped;
};

/* The classified children of one folder. */
struct scan {
    struct item *items;
    size_t count;
    size_t capacity;
    size_t other_code_count; /* children with Python that the platform has not named */
    size_t work_count;       /* items that can be a project: Python, notebooks, archives, folders */
    struct layout_folder folder;
    struct layout_folder inner; /* the last subfolder that is neither an item nor for tests */
    size_t inner_count;
};

static bool is_work(const char *base)
{
    static const char *const ends[] = {".py", ".ipynb", ".zip", ".gz",  ".tgz",
                                       ".7z", ".rar",   ".tar", ".bz2", ".xz"};
    const char *dot = strrchr(base, '.');
    for (size_t i = 0; dot && i < countof(ends); i++)
        if (strcasecmp(dot, ends[i]) == 0)
            return true;
    return false;
}

static void classify_child(struct scan *self, const struct archive *archive,
                           const struct layout_folder *child)
{
    char name[ARCHIVE_PART_MAX + 1];
    struct item item = {.begin = child->begin,
                        .end = child->end,
                        .path_len = (uint16_t)child->len,
                        .is_folder = layout_is_folder(archive, child)};
    size_t len = layout_base(child, &item.base);
    if (len > ARCHIVE_PART_MAX)
        return;
    memcpy(name, item.base, len);
    name[len] = '\0';
    bool is_named = platform_read(name, &item.name) &&
                    !(item.is_folder && item.name.platform == PLATFORM_CANVAS) &&
                    (self->count == 0 || self->items[0].name.platform == item.name.platform);
    if (is_named) {
        self->work_count += item.is_folder || is_work(name);
        array_append(self->items, self->count, self->capacity, item);
    } else if (item.is_folder && !layout_is_tests(child)) {
        self->other_code_count += layout_python_below(archive, child) != 0;
        self->inner = *child;
        self->inner_count++;
    } else if (!item.is_folder) {
        self->other_code_count += layout_python(name, len) != 0;
    }
}

static void scan_folder(struct scan *self, const struct archive *archive,
                        const struct layout_folder *folder)
{
    struct layout_folder child;
    free(self->items);
    *self = (struct scan){.folder = *folder};
    for (size_t at = folder->begin; layout_next(archive, folder, &at, &child);)
        classify_child(self, archive, &child);
}

static int compare_parts(const struct item *a, struct platform_part left, const struct item *b,
                         struct platform_part right)
{
    size_t len = left.len < right.len ? left.len : right.len;
    int order = memcmp(a->base + left.at, b->base + right.at, len);
    return order ? order : (int)left.len - (int)right.len;
}

/* Returns the length of a file's name without its extension and without the suffix that Canvas adds
 * to a repeated upload. Sets `*end` to the offset of the extension. */
static size_t plain_stem_len(const struct item *item, size_t *end)
{
    const char *name = item->base + item->name.file.at;
    size_t len = item->name.file.len;
    const char *dot = memrchr(name, '.', len);
    size_t stem = dot ? (size_t)(dot - name) : len;
    *end = stem;
    return item->name.platform == PLATFORM_CANVAS ? platform_canvas_stem(name, stem) : stem;
}

/* Orders files by their original names, ignoring Canvas's suffix, so that repeated uploads are
 * neighbours. */
static int compare_files(const struct item *a, const struct item *b)
{
    size_t a_end, b_end;
    size_t a_stem = plain_stem_len(a, &a_end);
    size_t b_stem = plain_stem_len(b, &b_end);
    struct platform_part left = {a->name.file.at, (uint8_t)a_stem};
    struct platform_part right = {b->name.file.at, (uint8_t)b_stem};
    int order = compare_parts(a, left, b, right);
    left = (struct platform_part){(uint8_t)(left.at + a_end), (uint8_t)(a->name.file.len - a_end)};
    right =
        (struct platform_part){(uint8_t)(right.at + b_end), (uint8_t)(b->name.file.len - b_end)};
    return order ? order : compare_parts(a, left, b, right);
}

static bool is_same_student(const struct item *a, const struct item *b)
{
    return compare_parts(a, a->name.who, b, b->name.who) == 0 &&
           compare_parts(a, a->name.id, b, b->name.id) == 0;
}

static int by_student(const void *a, const void *b)
{
    const struct item *left = a;
    const struct item *right = b;
    int order = compare_parts(left, left->name.who, right, right->name.who);
    order = order ? order : compare_parts(left, left->name.id, right, right->name.id);
    order = order ? order : compare_files(left, right);
    return order ? order : u64_compare(left->begin, right->begin);
}

/* Removes the assignment's title, which Blackboard puts before each student's name. Both may
 * contain underscores, so the title is taken to be the prefix that all names share. */
static void cut_assignment(struct scan *self)
{
    const struct item *first = &self->items[0];
    size_t common = first->name.who.len;
    size_t shortest = common;
    for (size_t i = 1; i < self->count; i++) {
        const struct item *item = &self->items[i];
        size_t len = 0;
        while (len < common && len < item->name.who.len && item->base[len] == first->base[len])
            len++;
        common = len;
        shortest = item->name.who.len < shortest ? item->name.who.len : shortest;
    }
    while (common > 0 && (first->base[common - 1] != '_' || common == shortest))
        common--;
    for (size_t i = 0; i < self->count; i++) /* no folder name may start with a dot */
        common = self->items[i].base[common] == '.' ? 0 : common;
    for (size_t i = 0; i < self->count; i++) {
        self->items[i].name.who.at = (uint8_t)common;
        self->items[i].name.who.len = (uint8_t)(self->items[i].name.who.len - common);
    }
}

/* Whether a name has Canvas's full form: lower-case letters, the student's number, and a file
 * number of at least five digits. People rarely name a file like this, and never all their
 * files. */
static bool is_surely_canvas(const struct item *item)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz";
    const struct platform_name *name = &item->name;
    size_t second = (size_t)name->id.at + name->id.len + 1;
    for (size_t i = 0; i < name->who.len; i++) {
        char c = item->base[name->who.at + i];
        if (!((unsigned char)c >= 0x80 || strchr(letters, c)))
            return false;
    }
    return name->id.len > 0 && name->file.at >= second + 6;
}

/* Whether the folder is a platform's download: nearly everything that could be code has the
 * platform's names, or a majority if the upload is known to be a class. Canvas's names have no
 * keyword, so they need two different students, or must all have the full form. */
static bool is_download(const struct scan *self, bool is_class)
{
    if (self->work_count == 0)
        return false;
    if (is_class)
        return self->count > self->other_code_count;
    if (self->other_code_count * 10 > self->count)
        return false;
    if (self->items[0].name.platform != PLATFORM_CANVAS)
        return true;
    bool is_sure = self->other_code_count == 0;
    for (size_t i = 0; i < self->count; i++) {
        if (!is_same_student(&self->items[0], &self->items[i]))
            return true;
        is_sure = is_sure && is_surely_canvas(&self->items[i]);
    }
    return is_sure;
}

static void drop_item(struct layout_download *self, const struct archive *archive,
                      struct item *item, const char *why)
{
    item->is_dropped = true;
    if (why)
        layout_note_add(&self->left_out, archive->entries[item->begin].path, item->path_len, why);
}

/* Drops all but the last attempt among one student's items. The platform's receipt is kept only if
 * there is nothing else. */
static void keep_last_attempt(struct layout_download *self, const struct archive *archive,
                              struct item *items, size_t count)
{
    uint64_t last = 0;
    size_t files = 0;
    for (size_t i = 0; i < count; i++)
        last = u64_max(items[i].name.when, last);
    for (size_t i = 0; i < count; i++) {
        if (items[i].name.when != last)
            drop_item(self, archive, &items[i], "an earlier attempt");
        else
            files += items[i].is_folder || items[i].name.file.len > 0;
    }
    for (size_t i = 0; i < count; i++)
        if (files > 0 && !items[i].is_dropped && !items[i].is_folder && items[i].name.file.len == 0)
            drop_item(self, archive, &items[i], NULL);
}

struct writer {
    char *at; /* the write position; the block is large enough because no path grows */
    const struct layout_folder *folder;
};

static void put_text(struct writer *self, const char *text, size_t len)
{
    memcpy(self->at, text, len);
    self->at += len;
}

static void put_file_name(struct writer *self, const struct item *item, bool keeps_suffix)
{
    static const char note[] = "note.txt";
    const char *name = item->base + item->name.file.at;
    size_t end;
    size_t stem = plain_stem_len(item, &end);
    if (item->name.file.len == 0) {
        put_text(self, note, strlen(note));
        return;
    }
    put_text(self, name, keeps_suffix ? end : stem);
    put_text(self, name + end, item->name.file.len - end);
}

/* Moves the entries of an item into the student's folder. The folder's name includes the id if
 * another student has the same name. A file keeps Canvas's suffix if it would otherwise collide. */
static void rename_item(struct writer *self, struct archive *archive, const struct item *item,
                        bool has_namesake, bool keeps_suffix)
{
    for (size_t i = item->begin; i < item->end; i++) {
        struct archive_entry *entry = &archive->entries[i];
        const char *path = self->at;
        if (self->folder->len > 0)
            put_text(self, entry->path, self->folder->len + 1);
        put_text(self, item->base + item->name.who.at, item->name.who.len);
        if (has_namesake && item->name.id.len > 0) {
            put_text(self, "_", 1);
            put_text(self, item->base + item->name.id.at, item->name.id.len);
        }
        if (item->is_folder) {
            put_text(self, entry->path + item->path_len, entry->path_len - (size_t)item->path_len);
        } else {
            put_text(self, "/", 1);
            put_file_name(self, item, keeps_suffix);
        }
        entry->path_len = (uint16_t)(self->at - path);
        put_text(self, "", 1);
        entry->path = path;
    }
}

void layout_download_add(struct layout_download *self, char *folder_owned, char *source_owned,
                         const struct student_facts *facts)
{
    struct student_facts all = *facts;
    all.platform = platform_key(self->platform);
    self->students = mem_grow(self->students, &self->student_capacity, self->student_count + 1,
                              sizeof *self->students);
    struct layout_student *to = &self->students[self->student_count++];
    to->folder = folder_owned;
    to->source = source_owned;
    to->facts = student_facts_copy(&all);
}

/* Records the name and id of the student whose first item is `item`. Blackboard identifies students
 * by their user names, and Moodle gives no number to some groups. */
static void add_student(struct layout_download *self, const struct item *item, bool has_namesake,
                        bool is_late)
{
    const struct platform_name *name = &item->name;
    struct platform_part user =
        name->platform == PLATFORM_BLACKBOARD ? name->who : platform_user(item->base, name);
    owned_mem char *student = mem_strndup(item->base + name->who.at, name->who.len);
    owned_mem char *id = user.len > 0 ? mem_strndup(item->base + user.at, user.len) : NULL;
    bool is_group = name->platform == PLATFORM_MOODLE && !id;
    char *folder = has_namesake && name->id.len > 0
                       ? mem_printf("%s_%.*s", student, name->id.len, item->base + name->id.at)
                       : mem_strdup(student);
    layout_download_add(
        self, folder, mem_strndup(item->base, strcspn(item->base, "/")),
        &(struct student_facts){
            .id = id, .name = student, .group = is_group ? student : NULL, .is_late = is_late});
}

static bool has_late(const struct item *items, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (items[i].name.is_late)
            return true;
    return false;
}

static int by_folder(const void *a, const void *b)
{
    return strcmp(((const struct layout_student *)a)->folder,
                  ((const struct layout_student *)b)->folder);
}

/* Allocates memory that is freed with the archive. The rest of its last block stays unused. */
static char *allocate_block(struct archive *archive, size_t size)
{
    archive->blocks = mem_grow(archive->blocks, &archive->block_capacity, archive->block_count + 1,
                               sizeof *archive->blocks);
    archive->block_left = 0;
    return archive->blocks[archive->block_count++] = mem_new(size);
}

static bool is_namesake(const struct scan *scan, size_t a, size_t b)
{
    return b < scan->count && compare_parts(&scan->items[a], scan->items[a].name.who,
                                            &scan->items[b], scan->items[b].name.who) == 0;
}

static void rename_items(struct layout_download *self, struct scan *scan, struct archive *archive)
{
    size_t capacity = 0;
    for (size_t i = 0; i < scan->count; i++)
        for (size_t at = scan->items[i].begin; at < scan->items[i].end; at++)
            capacity += archive->entries[at].path_len + 1u;
    struct writer writer = {.at = allocate_block(archive, capacity), .folder = &scan->folder};
    const char *end = writer.at + capacity;
    for (size_t from = 0, to; from < scan->count; from = to) {
        struct item *items = &scan->items[from];
        for (to = from + 1; to < scan->count && is_same_student(items, &scan->items[to]);)
            to++;
        keep_last_attempt(self, archive, items, to - from);
        bool has_namesake =
            is_namesake(scan, from, to) || (from > 0 && is_namesake(scan, from, from - 1));
        size_t first = 0;
        while (first + 1 < to - from && items[first].is_dropped)
            first++;
        add_student(self, &items[first], has_namesake, has_late(items, to - from));
        for (size_t i = 0; i < to - from; i++) {
            bool keeps_suffix = (i > 0 && compare_files(&items[i - 1], &items[i]) == 0) ||
                                (i + 1 < to - from && compare_files(&items[i], &items[i + 1]) == 0);
            if (!items[i].is_dropped)
                rename_item(&writer, archive, &items[i], has_namesake, keeps_suffix);
        }
    }
    assert(writer.at <= end);
}

/* Orders entries by path. Of two with the same path, the later one in the archive comes first. */
static int by_path(const void *a, const void *b)
{
    const struct archive_entry *left = a;
    const struct archive_entry *right = b;
    int order = archive_path_compare(left->path, right->path);
    return order ? order : u64_compare(right->header_offset, left->header_offset);
}

static bool has_same_path(const struct archive_entry *before, const struct archive_entry *entry)
{
    return before->path_len == entry->path_len &&
           memcmp(before->path, entry->path, entry->path_len) == 0;
}

static bool is_below_file(const struct archive_entry *before, const struct archive_entry *entry)
{
    return before->kind != ARCHIVE_FOLDER && before->path_len < entry->path_len &&
           entry->path[before->path_len] == '/' &&
           memcmp(before->path, entry->path, before->path_len) == 0;
}

static void note_duplicate(struct layout_download *self, const struct archive_entry *entry)
{
    if (entry->kind != ARCHIVE_FOLDER && !entry->skipped)
        layout_note_add(&self->left_out, entry->path, entry->path_len,
                        "another file has the same name now");
}

/* Sorts the renamed entries, and removes dropped items and entries whose paths now collide. */
static void sort_entries(struct layout_download *self, struct archive *archive,
                         const struct scan *scan)
{
    for (size_t i = 0; i < scan->count; i++)
        for (size_t at = scan->items[i].begin; scan->items[i].is_dropped && at < scan->items[i].end;
             at++)
            archive->entries[at].path_len = 0;
    size_t count = 0;
    for (size_t i = 0; i < archive->count; i++)
        if (archive->entries[i].path_len > 0)
            archive->entries[count++] = archive->entries[i];
    qsort(archive->entries, count, sizeof *archive->entries, by_path);
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        const struct archive_entry *entry = &archive->entries[i];
        if (kept > 0 && has_same_path(&archive->entries[kept - 1], entry)) {
            note_duplicate(self, entry);
            continue;
        }
        if (kept > 0 && is_below_file(&archive->entries[kept - 1], entry))
            note_duplicate(self, &archive->entries[--kept]);
        archive->entries[kept++] = *entry;
    }
    archive->count = kept;
}

bool layout_undo_download(struct layout_download *self, struct archive *archive, bool is_class)
{
    struct scan scan = {0};
    *self = (struct layout_download){0};
    layout_skip(archive, &self->left_out);
    struct layout_folder folder = layout_top(archive);
    scan_folder(&scan, archive, &folder);
    while (scan.count == 0 && scan.inner_count == 1 && !layout_is_gradescope(archive, &folder)) {
        folder = scan.inner;
        scan_folder(&scan, archive, &folder);
    }
    if (layout_is_gradescope(archive, &folder)) {
        self->platform = PLATFORM_GRADESCOPE;
        layout_read_gradescope(self, archive, &folder);
    } else if (scan.count > 0 && is_download(&scan, is_class)) {
        self->platform = scan.items[0].name.platform;
        if (self->platform == PLATFORM_BLACKBOARD)
            cut_assignment(&scan);
        qsort(scan.items, scan.count, sizeof *scan.items, by_student);
        rename_items(self, &scan, archive);
        sort_entries(self, archive, &scan);
    }
    if (self->student_count > 0)
        qsort(self->students, self->student_count, sizeof *self->students, by_folder);
    self->folder = mem_strndup(folder.path, folder.len);
    free(scan.items);
    return self->platform != PLATFORM_NONE;
}

void layout_download_fini(struct layout_download *self)
{
    free(self->folder);
    layout_notes_fini(&self->left_out);
    for (size_t i = 0; i < self->student_count; i++) {
        free(self->students[i].folder);
        free(self->students[i].source);
        student_facts_fini(&self->students[i].facts);
    }
    free(self->students);
    *self = (struct layout_download){0};
}

const struct layout_student *layout_download_student(const struct layout_download *self,
                                                     const char *folder, size_t len)
{
    owned_mem char *name = mem_strndup(folder, len);
    const struct layout_student work_count = {.folder = name};
    return self->student_count > 0 ? bsearch(&work_count, self->students, self->student_count,
                                             sizeof *self->students, by_folder)
                                   : NULL;
}
