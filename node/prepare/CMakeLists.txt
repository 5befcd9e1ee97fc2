# From a bundle to a project that can run.
testmesh_room(prepare
    SOURCES prepare.c stage_install.c prepare_host.c prepare_layer.c stage_collect.c stage_python.c
            stage_search.c stage_services.c stage_setup.c codes.c
    USES loadbalance store wire_core env job intake languages services search_core asked_core)

# Pure: what a request asks of its jobs.
testmesh_room(asked_core
    SOURCES asked.c variables.c
    USES score_core job_core services_core)

# Pure: what a batch of a search reports.
testmesh_room(search_core
    SOURCES search_report.c
    USES score_core job_core)
