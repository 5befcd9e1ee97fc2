# The mesh, composed: no I/O, no clock.
testmesh_room(mesh_core
    SOURCES absent.c assigned.c changes.c clone.c clone_get.c copies.c counters.c edit.c ending.c evidence.c excerpt.c failure.c
            frames.c give_up.c home.c joining.c keeper.c keys.c refetch.c leader.c led.c member_list.c members.c mesh.c minority.c needs.c owning.c pending.c progress.c
            replicas.c results.c running.c search.c secret.c share.c standing.c step.c submission.c submit.c
            tree.c view.c execution.c
    USES swim_core own_core sync_core loadbalance wire_core services_core)
