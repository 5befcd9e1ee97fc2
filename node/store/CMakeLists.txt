# Pure: the lines of the log, and the choice of files to evict.
testmesh_room(store_core
    SOURCES line.c blob_line.c extent.c id_set.c eviction.c loss.c records.c unnamed.c
    USES score_core)

testmesh_room(store
    SOURCES archive.c audit.c backup.c blob_check.c blob_file.c blobs.c blobs_put.c
            compact.c deletions.c disk.c disk_ops.c durations.c entry.c forget.c inventories.c lists.c
            losses.c needed_bases.c nodefile.c probe.c
            recover.c rewrite.c roll.c expire.c segments.c stats.c store.c store_docs.c store_sweep.c survey.c verify.c walk.c
    USES store_core base cache pool)
