# What is made of the results of a class: no I/O, no clock.
testmesh_room(marks_core
    SOURCES
        cells.c
        criteria.c
        explain.c
        faults.c
        flaky.c
        gaps.c
        mark.c
        matrix.c
        names.c
        plain.c
        points.c
        result.c
        review.c
        case_text.c
        scores.c
        second_run.c
        seen_cell.c
        visibility.c
        student.c
        table.c
        case_credit.c
    USES store_core intake_core)
