testmesh_room(cache SOURCES cache.c cache_manifest.c USES base)
