# Pure: what is new in a document.
testmesh_room(changes_core
    SOURCES changes.c
    USES base)

# Pure: what a viewer sees of an evaluation.
testmesh_room(view_core
    SOURCES view.c
    USES marks_core)

testmesh_room(report
    SOURCES code.c details.c document.c download.c early.c evaluation.c events.c flaky.c history.c listing.c
            live_log.c logs.c matrix.c matrix_reader.c reader.c report.c reviews.c search.c sources.c
            project_files.c project_notes.c repository.c steps.c timing.c viewing.c writer.c
    USES request changes_core view_core)
