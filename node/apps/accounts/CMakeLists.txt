# Pure: the log-in form, the delay after failed log-ins, and rooms.
testmesh_room(accounts_core
    SOURCES attempts.c login.c room.c
    USES auth_core http_core)

# The routes of accounts, and the child process that hashes passwords.
testmesh_room(accounts
    SOURCES account_request.c app.c helper_password.c login_routes.c passwords.c rooms.c sign_in.c users.c
    USES accounts_core api child git)
