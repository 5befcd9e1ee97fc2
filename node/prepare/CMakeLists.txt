# From a bundle to a project that can run.
testmesh_room(prepare
    SOURCES prepare.c prepare_editable.c prepare_host.c prepare_layer.c prepare_modules.c prepare_python.c
            prepare_search.c prepare_services.c prepare_static.c codes.c
    USES loadbalance store wire_core env job intake languages services search_core asked_core)

# Pure: what a request asks of its jobs.
testmesh_room(asked_core
    SOURCES asked.c variables.c
    USES score_core job_core services_core)

# Pure: what a batch of a search reports.
testmesh_room(search_core
    SOURCES search_report.c
    USES score_core job_core)
