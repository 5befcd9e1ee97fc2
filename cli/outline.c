#include "cli/outline.h"

#include "cli/pack.h"
#include "cli/unpack.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <zip.h>

#define ENTRIES_MAX        5000
#define FOLDER_ENTRIES_MAX 200  /* below the top, so that one folder of data does not take all */
#define HEAD_BYTES         8192 /* of a module; a node reads as many in search of imports */
#define CONTENT_BYTES_MAX  ((size_t)4 << 20) /* of all modules, and again of all archives */
#define ARCHIVES           "*.@(zip|7z|rar|tar|tar.*|t?z|tbz2|tzst)"

struct outline {
    zip_t *zip;
    struct opt_list paths, names; /* the queue of folders: here, and in the zip */
    size_t entries;
    size_t module_bytes, archive_bytes;
};

/* Returns the number of bytes of a file that a node may read to find the projects. */
static size_t take_content(struct outline *self, const char *path, size_t size)
{
    bool is_module = fnmatch("*.py", path, FNM_CASEFOLD) == 0;
    size_t *used = is_module ? &self->module_bytes : &self->archive_bytes;
    size_t len = is_module && size > HEAD_BYTES ? HEAD_BYTES : size;
    if ((!is_module && fnmatch(ARCHIVES, path_base_name(path), FNM_CASEFOLD | FNM_EXTMATCH) != 0) ||
        len > CONTENT_BYTES_MAX - *used || access(path, R_OK) != 0)
        return 0;
    *used += len;
    return len;
}

static void add_file(struct outline *self, const char *path, const char *name,
                     const struct stat *stat_)
{
    size_t len = S_ISREG(stat_->st_mode) ? take_content(self, path, (size_t)stat_->st_size) : 0;
    zip_source_t *source = len > 0 ? zip_source_file(self->zip, path, 0, (zip_int64_t)len)
                                   : zip_source_buffer(self->zip, NULL, 0, 0);
    zip_int64_t index = source != NULL ? zip_file_add(self->zip, name, source, 0) : -1;
    if (index < 0)
        zip_source_free(source);
    else
        zip_set_file_compression(self->zip, (zip_uint64_t)index, ZIP_CM_STORE, 0);
}

/* Returns false if the zip has that name already. */
static bool add_folder(struct outline *self, const char *path, const char *name)
{
    if (zip_dir_add(self->zip, name, 0) < 0)
        return false;
    opt_list_add(&self->paths, path);
    opt_list_add(&self->names, name);
    return true;
}

static void add_entries(struct outline *self, const char *folder, const char *name, size_t max)
{
    DIR *listing = opendir(folder);
    if (listing == NULL)
        return;
    for (const struct dirent *entry; max > 0 && (entry = readdir(listing)) != NULL; max--) {
        owned_mem char *path = mem_printf("%s/%s", folder, entry->d_name);
        owned_mem char *inside = mem_printf("%s/%s", name, entry->d_name);
        struct stat stat_;
        if (!path_is_below(entry->d_name) || lstat(path, &stat_) != 0 ||
            pack_skips(path, stat_.st_mode))
            continue;
        self->entries++;
        if (S_ISDIR(stat_.st_mode))
            add_folder(self, path, inside);
        else
            add_file(self, path, inside, &stat_);
    }
    closedir(listing);
}

static int write_outline(const char *path, char *const *folders, size_t count, struct err *err)
{
    struct outline self = {.zip = zip_open(path, ZIP_TRUNCATE, NULL)};
    if (self.zip == NULL)
        return err_set(err, ERR_IO, "zip: cannot create %s", path);
    for (size_t i = 0; i < count; i++) {
        owned_mem char *real = realpath(folders[i], NULL);
        owned_mem char *other = mem_printf("project-%zu", i);
        if (real != NULL && (real[1] == '\0' || !add_folder(&self, real, path_base_name(real))))
            add_folder(&self, real, other);
    }
    /* Level by level. The entries of the top, which may be the students, have their own share. */
    for (size_t i = 0; i < self.paths.count && self.entries < ENTRIES_MAX; i++) {
        add_entries(&self, self.paths.items[i], self.names.items[i],
                    i == 0 ? ENTRIES_MAX : FOLDER_ENTRIES_MAX);
        self.entries = i == 0 ? 0 : self.entries;
    }
    opt_list_fini(&self.paths);
    opt_list_fini(&self.names);
    if (zip_close(self.zip) == 0)
        return 0;
    err_set(err, ERR_IO, "zip: %s", zip_strerror(self.zip));
    zip_discard(self.zip);
    return ERR_IO;
}

json_t *outline_projects(char *const *folders, size_t count, struct err *err)
{
    owned_pack pack = {.path = pack_new_file("", 0, err)};
    if (pack.path == NULL || write_outline(pack.path, folders, count, err) != 0)
        return NULL;
    __attribute__((cleanup(unpack_fini))) struct unpack unpack = {0};
    struct err failure = ERR_INIT;
    if (unpack_find(&unpack, pack.path, &(struct unpack_spec){.layout = "auto"}, &failure) == 0)
        return json_incref(json_object_get(unpack.found, "projects"));
    if (strcmp(err_name(&failure), UNPACK_FAULTY) == 0) /* such as an archive without its content */
        return json_array();
    err_set(err, failure.code, "cannot tell one project from a class: %s", failure.text);
    return NULL;
}
