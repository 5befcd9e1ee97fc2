testmesh_room(eval
    SOURCES attempt.c batch.c slot_run.c clones.c clones_source.c executor.c project.c secret.c statuses.c
            early_failures.c divide.c
    USES prepare git loadbalance suite_core pauses_core)

# Pure: how long git hosts want no requests.
testmesh_room(pauses_core
    SOURCES pauses.c
    USES git_core)

# Pure: which modules may share a session.
testmesh_room(suite_core
    SOURCES suite.c
    USES asked_core)

# Pure: what a git host is told of a project.
testmesh_room(status_core
    SOURCES status_words.c
    USES score_core git_core)
