add_subdirectory(accounts)
add_subdirectory(scripts)
add_subdirectory(exports)
add_subdirectory(assignments)

# The list of the applications. Only the program links it; no library of the core does.
testmesh_room(apps
    SOURCES apps.c
    USES accounts scripts exports assignments)
