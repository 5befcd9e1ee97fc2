# Pure: what an assignment's facts say, and which attempts count.
testmesh_room(assignments_core
    SOURCES admission.c assignment.c class_doc.c edits.c enrolment.c graft.c impact.c ledger.c
            moves.c pairing.c reasons.c repeats.c settings.c standing.c student_link.c troubles.c
    USES accounts_core marks_core store_core wire_core)
