# What is made of the results of a class: no I/O, no clock.
testmesh_room(marks_core
    SOURCES
        cells.c
        explain.c
        faults.c
        flaky.c
        gaps.c
        mark.c
        matrix.c
        names.c
        plain.c
        result.c
        review.c
        said.c
        scores.c
        second.c
        sight.c
        student.c
        table.c
        told.c
    USES store_core intake_core)
