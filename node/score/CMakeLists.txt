# From a document to marks. No I/O, no clock, no thread.
testmesh_room(score_core
    SOURCES summary.c parts.c weights.c marking.c marks.c doubts.c doubts_files.c doubts_lines.c kept_weights.c
            doubts_runs.c doubts_solution.c doubts_starters.c disclaimers.c as_of.c doubts_class.c doubts_misplaced.c symptoms.c lacking.c
            identity.c share.c skips.c totals.c timeline.c bottleneck.c suite_verdict.c attention.c
            caveats.c unchecked.c
    USES doc_core)
