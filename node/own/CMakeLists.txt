# Ownership of evaluations. No I/O, no clock.
testmesh_room(own_core
    SOURCES hold.c own.c evals.c peers.c accept.c lead.c claim.c relist.c seal.c withdraw.c acceptor.c reads.c ask.c packed.c
    USES store_core base PkgConfig::ZSTD)
# For the simulator; the daemon does not link it.
testmesh_room(own_invariants SOURCES invariants.c USES own_core)
