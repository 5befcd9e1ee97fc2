#include "node/apps/apps.h"

const struct app *const app_list[] = {
    &scripts_app, &accounts_app,
    &exports_app, &assignments_app, /* uses accounts and exports, so it must follow them */
    NULL,
};
