/* The accounts application: people sign up, log in with a password, and save the programs of their
 * stress tests in "rooms". Browsers get their session cookie here, too. A log-in returns a signed
 * token, the "ticket", which the core verifies on later requests (node/request/auth.h). */
#include "node/api/route_rows.h"
#include "node/apps/accounts/account_request.h"
#include "node/apps/accounts/handlers.h"
#include "node/apps/accounts/room.h"
#include "node/apps/apps.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"

// clang-format off
static const struct route routes[] = {
    ROUTE("POST",   "/test/run_room",     ACCESS_RUN,     CALL(rooms_run)),
    ROUTE("POST",   "/users/create",      ACCESS_SIGN_UP, CALL(users_create), BODY(SMALL)),
    ROUTE("POST",   "/token",             ACCESS_PUBLIC,  CALL(login_handle), FORM(login_form, SMALL)),
    ROUTE("GET",    "/users/me",          ACCESS_ACCOUNT, CALL(users_show)),
    ROUTE("POST",   "/users/me/revoke",   ACCESS_ACCOUNT, CALL(users_revoke)),
    ROUTE("POST",   "/users/me/password", ACCESS_ACCOUNT, CALL(login_change_password), BODY(SMALL)),
    ROUTE("GET",    "/rooms/get",         ACCESS_ACCOUNT, CALL(rooms_show)),
    ROUTE("PUT",    "/rooms/update",      ACCESS_ACCOUNT, CALL(rooms_change), BODY(ROOM_BODY_MAX)),
    ROUTE("GET",    "/users",             ACCESS_OPERATE, CALL(users_list)),
    ROUTE("PUT",    "/users/:name",       ACCESS_OPERATE, CALL(users_change), BODY(SMALL)),
    ROUTE("DELETE", "/users/:name",       ACCESS_OPERATE, CALL(users_delete)),
    ROUTE("POST",   "/session",           ACCESS_PUBLIC,  ALWAYS, CALL(sign_in), BODY(4096)),
    ROUTE("GET",    "/session",           ACCESS_PUBLIC,  EARLY, CALL(sign_in_show)),
    ROUTE("DELETE", "/session",           ACCESS_PUBLIC,  ALWAYS, CALL(sign_out)),
};
// clang-format on

static void open_accounts(struct backend *backend)
{
    struct accounts_state *self = accounts_state_of(backend);
    self->passwords = passwords_new(backend->config.base, backend->config.program);
    rand_system(&self->attempts.seed, sizeof self->attempts.seed);
}

static void close_accounts(struct backend *backend)
{
    passwords_free(accounts_state_of(backend)->passwords);
}

const struct app accounts_app = {
    .name = ACCOUNTS_APP_NAME,
    .routes = routes,
    .route_count = countof(routes),
    .state_size = sizeof(struct accounts_state),
    .open = open_accounts,
    .close = close_accounts,
    .helper_name = "password",
    .helper_main = helper_password_main,
};
