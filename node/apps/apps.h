/* apps: the applications that this program has on top of its core. node/request/app.h explains
 * what an application is. Outside of node/apps/, only assemble.c and main.c include this header,
 * and they use only the list, so linking another list gives a node with other applications. */
#ifndef NODE_APPS_APPS_H
#define NODE_APPS_APPS_H

#include "node/request/app.h"

/* The applications in the order in which they are opened. Ends with NULL. */
extern const struct app *const app_list[];

/* Each application is defined in the app.c of its folder. */
extern const struct app scripts_app;
extern const struct app accounts_app;
extern const struct app exports_app;
extern const struct app assignments_app;

#endif
