/* Tells in one line what a running build is doing, for a user who waits for it. uv prints little
 * more than the packages that it builds from source, so most lines follow from the step. */
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/child/capture.h"
#include "runner/env/build_inner.h"

static const char *describe_step(const struct build *self)
{
    bool has_index = !self->spec.settings->no_index;
    switch (self->step) {
    case BUILD_RESOLVE: /* dated.py holds back the resolver's output, which may be of a build */
    case BUILD_PIP:
    case BUILD_PROBE:
        return has_index && self->spec.as_of == NULL ? "waiting for the package index"
                                                     : "choosing the versions of the packages";
    case BUILD_WHEELS:
    case BUILD_BUILDS:
        return has_index ? "downloading packages from the index" : "unpacking the packages";
    case BUILD_SIFT:
        return "finding out which of the packages can be installed";
    case BUILD_FIT:
        return "looking for a Python that has wheels for the packages";
    case BUILD_TAKE:
    case BUILD_SEEK:
        return "waiting for another node that installs the same packages";
    case BUILD_UNPACK:
        return "unpacking the packages of another node";
    case BUILD_LOOK:
    case BUILD_PLUGINS:
    case BUILD_COMPILE:
        return "compiling the packages to byte code";
    case BUILD_SEAL:
        break;
    }
    return "checking the installed files";
}

void build_put_activity(const struct build *self, struct buf *out)
{
    owned_buf output = BUF_INIT;
    owned_buf last = BUF_INIT;
    if (self->child != NULL && build_installs(self))
        capture_text(child_errors(self->child), &output);
    if (self->child != NULL && self->step == BUILD_PIP) {
        capture_text(child_output(self->child), &output);
        capture_last_line(child_output(self->child), &last);
    }
    owned_mem char *package = blame_find_building(buf_str(&output));
    bool has_news = last.len > 0 && !str_starts_with(buf_str(&last), "Looking in ");
    if (package != NULL)
        buf_printf(out, "building %s from source", package);
    else if (event_pending(self->pause, EV_TIMEOUT, NULL) ||
             (!has_news && blame_has_retries(buf_str(&output))))
        buf_puts(out, "waiting for the package index, which has failed");
    else
        buf_puts(out, has_news ? buf_str(&last) : describe_step(self));
}
