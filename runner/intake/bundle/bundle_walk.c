/* Streams the items of a bundle, the compressed tar file of one project, to a visitor. */
#include "runner/intake/bundle/bundle_walk.h"

#include <unistd.h>

static int read_tar(void *arg, void *out, size_t len, struct err *err)
{
    return bundle_reader_read(arg, out, len, err);
}

static int visit_item(struct bundle_reader *reader, const struct tar_item *item,
                      const struct bundle_visitor *visitor, void *arg, struct err *err)
{
    char buffer[16 << 10];
    int rc = visitor->begin(arg, item, err);
    for (uint64_t left = item->size_bytes; !rc && left > 0;) {
        size_t len = left < sizeof buffer ? (size_t)left : sizeof buffer;
        rc = bundle_reader_read(reader, buffer, len, err);
        if (!rc && visitor->content)
            rc = visitor->content(arg, buffer, len, err);
        left -= len;
    }
    if (!rc && tar_padding(item->size_bytes) > 0)
        rc = bundle_reader_read(reader, buffer, tar_padding(item->size_bytes), err);
    return rc || !visitor->end ? rc : visitor->end(arg, item, err);
}

int bundle_walk_one(struct bundle_reader *reader, const struct bundle_visitor *visitor, void *arg,
                    struct err *err)
{
    struct tar_item item;
    int rc = tar_get_head(&item, &(struct tar_source){read_tar, reader}, err);
    if (rc <= 0)
        return rc;
    rc = visit_item(reader, &item, visitor, arg, err);
    return rc ? rc : 1;
}

static int skip_item(void *arg, const struct tar_item *item, struct err *err)
{
    (void)arg;
    (void)item;
    (void)err;
    return 0;
}

/* Without `is_whole`, the walk ends with the project. */
static int walk(int fd, const struct bundle_visitor *visitor, void *arg, bool is_whole,
                struct beside_reader *beside, struct err *err)
{
    static const struct bundle_visitor skipper = {.begin = skip_item};
    if (lseek(fd, 0, SEEK_SET) < 0)
        return err_set(err, ERR_IO, "rewind a bundle: %m");
    struct bundle_reader reader;
    struct tar_item item;
    bundle_reader_init(&reader, fd);
    int rc;
    while ((rc = tar_get_head(&item, &(struct tar_source){read_tar, &reader}, err)) > 0) {
        enum beside_part part =
            is_whole ? beside_restore(beside, &item) : beside_read(beside, &item);
        if (part == BESIDE_OTHER && !is_whole)
            break;
        if ((rc = visit_item(&reader, &item, part == BESIDE_RECORD ? &skipper : visitor, arg, err)))
            break;
    }
    bundle_reader_fini(&reader);
    return rc < 0 ? rc : 0;
}

int bundle_walk(int fd, const struct bundle_visitor *visitor, void *arg, struct err *err)
{
    return walk(fd, visitor, arg, false, &(struct beside_reader){0}, err);
}

int bundle_walk_submission(int fd, const struct bundle_visitor *visitor, void *arg,
                           struct beside_reader *out, struct err *err)
{
    return walk(fd, visitor, arg, true, out ? out : &(struct beside_reader){0}, err);
}
