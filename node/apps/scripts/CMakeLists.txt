# Pure: parses a request to run a script.
testmesh_room(scripts_core
    SOURCES request.c
    USES base)

# POST /execute and /eval, which run a script while the client waits.
testmesh_room(scripts
    SOURCES app.c call.c call_peers.c call_receive.c eval.c execute.c files.c metrics_calls.c
    USES scripts_core api job loadbalance)
