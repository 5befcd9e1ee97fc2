/* The fallbacks of a failed preparation. A failed retry with an earlier package date or a newer
 * Python (`aged`) returns to the first settings. If tox's packages or commands fail, the project is
 * set up without tox. A fault of the mesh (BLAME_CLUSTER) never changes a choice. */
#include "node/prepare/choices.h"

#include "proto/base/buf.h"

#include <assert.h>
#include <stdio.h>

void choices_bind(struct choices *self, const struct doc_choices *made)
{
    *self = (struct choices){.is_bound = true, .is_without_tox = made->tox_failure != NULL};
    package_date_bind(&self->aged, made);
    if (made->tox_failure)
        (void)snprintf(self->tox_note, sizeof self->tox_note, "%s", made->tox_failure);
}

const char *choices_fitting_python(const struct choices *self)
{
    bool is_overridden = package_date_python(&self->aged) || package_date_current(&self->aged);
    return *self->fitting_python && !is_overridden ? self->fitting_python : NULL;
}

static bool is_step_of_tox(const struct choices_failure *failure)
{
    return failure->recipe->tox &&
           (failure->row == ORDER_ROW_packages ||
            (failure->row == ORDER_ROW_setup && failure->recipe->setup.is_of_tox));
}

static void give_up_tox(struct choices *self, const struct choices_failure *failure)
{
    const struct recipe_setup *setup = &failure->recipe->setup;
    owned_buf commands = BUF_INIT;
    for (size_t i = 0; setup->is_of_tox && i < setup->commands.count; i++)
        buf_printf(&commands, "`%s`, ", setup->commands.items[i]);
    self->is_without_tox = true;
    (void)snprintf(self->tox_note, sizeof self->tox_note,
                   "the tox environment %.100s is not used, so the tests run without %.800sits "
                   "packages, its variables and its test command: %.900s",
                   failure->recipe->tox, buf_str(&commands), failure->message);
}

bool choices_fall_back(struct choices *self, const struct choices_failure *failure)
{
    assert(failure->blame != BLAME_NONE && failure->message);
    if (failure->blame != BLAME_CLUSTER && self->aged.state == PACKAGE_DATE_TRYING) {
        package_date_give_up(&self->aged, failure->message);
        return true;
    }
    if (self->is_bound)
        return false;
    if (failure->blame == BLAME_CLUSTER || self->is_without_tox || !is_step_of_tox(failure))
        return false;
    give_up_tox(self, failure);
    return true;
}
