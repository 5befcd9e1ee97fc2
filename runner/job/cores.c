/* Admits test modules so that each "quiet" one has a CPU core to itself. The others share one core,
 * or need one each if processes cannot be moved (`is_fixed`). */
#include "runner/job/cores.h"

static bool has_enough_cores(const struct cores *self, unsigned quiet, unsigned others)
{
    unsigned shared = self->is_fixed || others == 0 ? others : 1;
    return quiet == 0 || quiet + shared <= self->count;
}

bool cores_admit(struct cores *self, bool is_quiet)
{
    unsigned quiet = self->quiet + is_quiet;
    unsigned others = self->others + !is_quiet;
    if (self->is_draining || !has_enough_cores(self, quiet, others)) {
        /* Hold back later modules if they could starve this one. With several cores and movable
         * processes they cannot: it starts when a quiet module ends. */
        self->is_draining |= self->is_fixed || self->count == 1;
        return false;
    }
    self->quiet = quiet;
    self->others = others;
    return true;
}
