# Installed environments that travel between nodes.
testmesh_room(parcels
    SOURCES parcels.c offers.c
    USES parcels_core host env)

# Pure: who installs an environment, and who waits for whom.
testmesh_room(parcels_core
    SOURCES seek.c
    USES wire_core)
