# Anti-entropy between stores. No I/O, no clock.
testmesh_room(sync_core
    SOURCES catch_up.c flush.c sync.c rounds.c pulls.c push.c spread.c
    USES own_core)
