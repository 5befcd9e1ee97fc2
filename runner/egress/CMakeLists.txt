# egress_core: who may reach what, and the head of a request to the proxy, without I/O. egress: the
# proxy itself, on the event loop.
testmesh_room(egress_core
    SOURCES target.c policy.c head.c upstream.c
    USES git_core wire_core)
testmesh_room(egress
    SOURCES authorities.c egress.c connect.c relay.c tunnel.c
    USES egress_core PkgConfig::EVENT)
