# intake_core: what a zip holds and how a bundle is written, without I/O. intake: the helpers that read
# and write, and the edge that starts them.
testmesh_room(intake_core
    SOURCES archive.c archive_end.c archive_list.c archive_tree.c zip_header.c name.c codepage.c fold.c
            layout.c layout_shape.c layout_imports.c layout_skip.c layout_name.c layout_words.c layout_platform.c
            layout_download.c layout_gradescope.c layout_data.c layout_tally.c submitters.c nested.c tar.c changes.c
            deflate64.c documents.c placement.c listing.c misplaced.c
    USES base PkgConfig::UTF8PROC)
testmesh_room(intake
    SOURCES inflate.c spool.c foreign.c unpack.c nested_open.c spelling.c project.c bundle.c given.c
            limits.c lockin.c manifest.c extract.c reserved.c helper_intake.c helper_materialise.c helper.c intake.c
            materialise.c bundle_walk.c clashes.c solution.c ini_files.c inherit.c patch.c edit.c
    USES intake_core cache child PkgConfig::ZIP PkgConfig::ZLIB PkgConfig::ARCHIVE PkgConfig::ZSTD PkgConfig::EVENT)
