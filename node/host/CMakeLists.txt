# The mesh on a real network, disk and runner.
testmesh_room(host
    SOURCES answers.c cloning.c copies.c effects.c ended.c env.c first_copy.c host.c peek.c peers.c refusals.c statuses.c talk.c tools.c wishes.c
    USES mesh_core net eval status_core store)
