testmesh_room(cache SOURCES cache.c cache_manifest.c cache_share.c USES base)
