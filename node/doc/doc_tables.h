/* doc_tables: the tables that define the stored form of a document. NAME_table describes
 * `struct NAME`, and field.h explains the rows. Only node/doc and its tests use the tables; other
 * code calls doc_json.h and doc_copy.h. Tables that only one file needs are not listed here. */
#ifndef NODE_DOC_DOC_TABLES_H
#define NODE_DOC_DOC_TABLES_H

#include "node/doc/field.h"

/* table_common.c */
extern const struct field_table ballot_table, doc_fault_table, repaired_table, doc_lacks_table,
    doc_ignored_table, doc_choices_table, doc_base_table, doc_set_table;

/* table_grading.c */
extern const struct field_table doc_grading_table;

/* table_request.c */
extern const struct field_table doc_req_table, doc_kept_table, doc_user_table, doc_search_table;

/* doc_hand_in.c */
extern const struct field_table doc_hand_in_table;

/* table_plan.c */
extern const struct field_table doc_source_table, doc_plan_table, doc_module_table;

/* table_record.c. The optional members of struct doc_function are in function_details_table. */
extern const struct field_table doc_rec_table, doc_limit_table, function_details_table;

/* table_delta.c */
extern const struct field_table delta_table, doc_fence_table, doc_seal_table, doc_fact_table,
    doc_past_table;

#endif
