# Pure: who may do what.
testmesh_room(access_core
    SOURCES access.c
    USES store_core)

# Pure: the cookie of a browser that has logged in.
testmesh_room(session_core
    SOURCES session.c
    USES base)

# Pure: the known accounts, and the tickets by which they authenticate.
testmesh_room(auth_core
    SOURCES account.c accounts.c ticket.c
    USES store_core wire_core)

testmesh_room(request
    SOURCES app.c auth.c backend.c lookup.c pending.c request.c
    USES access_core session_core auth_core marks_core http host pool space)
