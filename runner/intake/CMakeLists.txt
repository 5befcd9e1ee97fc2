# intake_core: what a zip holds and how a bundle is written, without I/O. intake: the helpers that read
# and write, and the edge that starts them.
testmesh_room(intake_core
    SOURCES archive/archive.c archive/archive_end.c archive/archive_list.c archive/archive_tree.c archive/changes.c
            archive/codepage.c archive/deflate64.c archive/name.c archive/zip_header.c
            bundle/beside.c bundle/listing.c bundle/tar.c
            layout/documents.c layout/fold.c layout/layout.c layout/layout_beside.c layout/layout_data.c
            layout/layout_download.c
            layout/layout_gradescope.c layout/layout_imports.c layout/layout_name.c layout/layout_platform.c
            layout/layout_shape.c layout/layout_skip.c layout/layout_tally.c layout/layout_words.c layout/nested.c
            layout/submitters.c layout/wanted.c
            given/misplaced.c given/placement.c
    USES base PkgConfig::UTF8PROC)
testmesh_room(intake
    SOURCES archive/foreign.c archive/inflate.c archive/limits.c archive/spool.c
            bundle/bundle.c bundle/bundle_walk.c bundle/edit.c bundle/patch.c
            layout/nested_open.c layout/project.c layout/spelling.c layout/unpack.c
            given/clashes.c given/given.c given/inherit.c given/ini_files.c given/previous.c
            given/reserved.c given/solution.c
            extract.c extract_beside.c helper.c helper_intake.c helper_materialise.c
            intake.c lockin.c manifest.c materialise.c
    USES intake_core cache child PkgConfig::ZIP PkgConfig::ZLIB PkgConfig::ARCHIVE PkgConfig::ZSTD PkgConfig::EVENT)
