# Pure: gradebooks, worksheets, feedback and reports in the formats of other tools.
testmesh_room(exports_core
    SOURCES brief.c checkup.c columns.c csv.c feedback.c gradebook.c gradescope.c groups.c junit.c points_table.c
            roster.c sheet.c titles.c worksheet.c
    USES marks_core)

# The routes that serve them.
testmesh_room(exports
    SOURCES app.c check.c export.c feedback_routes.c sources_zip.c
    USES exports_core api PkgConfig::ZIP)
