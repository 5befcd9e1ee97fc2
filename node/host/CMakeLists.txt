# The mesh on a real network, disk and runner.
testmesh_room(host
    SOURCES answers.c cloning.c copies.c effects.c work_results.c env.c first_copy.c host.c live_output.c
            peers.c refusals.c statuses.c direct_messages.c capabilities.c blob_requests.c
    USES mesh_core net eval status_core store)
