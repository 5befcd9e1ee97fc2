# Pure: what an assignment's facts say, and which attempts count.
testmesh_room(assignments_core
    SOURCES admission.c assignment.c class_doc.c edits.c enrolment.c graft.c ledger.c pairing.c settings.c
            repeats.c standing.c student_link.c troubles.c impact.c moves.c reasons.c
    USES accounts_core marks_core store_core wire_core)
