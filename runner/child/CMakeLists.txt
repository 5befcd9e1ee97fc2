testmesh_room(child_core SOURCES supervise.c capture.c USES base)
testmesh_room(child SOURCES child.c spawn.c setup.c priority.c forkserver.c orphans.c tree.c pss.c cgroup.c cgroup_files.c quota.c USES child_core PkgConfig::EVENT
    Threads::Threads)
