# From a bundle to a project that can run.
file(GLOB stages CONFIGURE_DEPENDS stage_*.c)
testmesh_room(prepare
    SOURCES prepare.c prepare_host.c stage.c operation.c bytecode_cache.c units.c self_check.c
            activity.c command_job.c ${stages}
    USES loadbalance store wire_core pool cache env job intake languages services search_core prepare_core)

# Pure: the order of the stages, the steps of a self-check, the set-up, the recipe, and the names of trees.
testmesh_room(prepare_core
    SOURCES setup.c fallbacks.c answers.c health.c order.c recipe.c recipe_text.c unit_name.c versions.c
    USES asked_core env_core)

# Pure: what a request asks of its jobs.
testmesh_room(asked_core
    SOURCES job_options.c variables.c
    USES score_core job_core services_core)

# Pure: what a batch of a search reports.
testmesh_room(search_core
    SOURCES search_report.c
    USES score_core job_core)
