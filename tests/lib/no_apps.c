/* The empty list of applications that testmesh-core has in place of node/apps/apps.c. */
#include "node/apps/apps.h"

const struct app *const app_list[] = {NULL};
