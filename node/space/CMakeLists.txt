# Keeps room on the disk, and sweeps it. space_core decides, without I/O or a clock.
testmesh_room(space_core SOURCES census.c watermark.c USES store_core prepare_core)
testmesh_room(space SOURCES collector.c repack.c space.c sweep.c USES space_core store marks_core eval env host)
