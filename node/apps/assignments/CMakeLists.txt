# Pure: what an assignment's facts say, and which attempts count.
testmesh_room(assignments_core
    SOURCES admission.c assignment.c class_doc.c edits.c enrolment.c derived_doc.c duplicates.c impact.c ledger.c
            moves.c pairing.c reasons.c repeats.c settings.c slips.c standing.c student_link.c no_mark_text.c
    USES auth_core exports_core store_core wire_core)

# Pure: the stages that assignments add to a submission.
testmesh_room(assignment_stages_core
    SOURCES stages_hand_in.c stages_replace.c
    USES assignments_core submit_core)

# The routes of assignments, and their work in the background.
testmesh_room(assignments
    SOURCES app.c assignment_download.c assignment_json.c assignment_request.c assignment_uploads.c assignments.c
            class_reader.c classes.c criteria_routes.c hand_ins.c remarker.c review.c review_request.c student_page.c
            worksheet_routes.c
    USES assignment_stages_core api accounts exports)
