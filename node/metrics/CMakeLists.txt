# Pure: metrics as text.
testmesh_room(metrics_core
    SOURCES exposition.c
    USES base)

testmesh_room(metrics
    SOURCES metrics.c metrics_http.c metrics_mesh.c metrics_process.c metrics_work.c
    USES metrics_core submit)
