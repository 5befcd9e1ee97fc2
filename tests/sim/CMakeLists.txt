# A mesh in a simulated world: the real machines; no store, no socket, no event loop.
testmesh_room(sim
    SOURCES world.c node.c net.c links.c disk.c runner.c session.c cloner.c load.c faults.c chart.c some.c
            check.c check_doc.c check_evidence.c check_wire.c check_live.c scenario.c scenario_assignment.c scenario_class.c scenario_git.c scenario_own.c scenario_past.c
            scenario_replicas.c scenario_talk.c scenario_work.c mutants.c pythons.c divided.c workers.c
            check_catch_up.c check_copies.c check_invariants.c scenario_replace.c damage.c scenario_damage.c scenario_placement.c
            scenario_members.c scenario_waits.c resolver.c
    USES assignments_core job_core prepare_core mesh_core wire_core store_core base)
target_link_libraries(sim PUBLIC own_invariants loadbalance_invariants)
add_executable(mesh-sim main.c)
target_link_libraries(mesh-sim PRIVATE sim)
add_executable(mesh-scale scale.c)
target_link_libraries(mesh-scale PRIVATE sim)
add_dependencies(mesh-sim mesh-scale) # one target builds both
