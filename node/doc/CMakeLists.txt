# The document of an evaluation: its types, merging and encoding. No I/O, no clock, no thread.
testmesh_room(doc_core
    SOURCES arena.c doc.c doc_results.c doc_read.c doc_has.c doc_parts.c doc_sketch.c doc_copy.c doc_facts.c
            doc_grading.c doc_hand_in.c doc_past.c doc_search.c doc_view.c doc_out.c
            doc_base.c doc_in.c doc_options.c doc_recipe.c doc_runs.c doc_seal.c doc_set.c docs.c inventory.c put.c rules.c take.c
            field.c table_common.c table_delta.c table_grading.c table_plan.c table_record.c table_request.c
    USES base)
