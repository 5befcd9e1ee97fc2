/* summary: what people read of a document (status, counts, marks), derived and never stored.
 *
 * Sums are integers. One rounding, once: a percentage is rounded half up to 1/10,000 of a percent
 * from the exact fraction; %failed is what is left to 100; a mark (nota) is %passed / 5, which is
 * exact in 1/100,000 (an evaluation may have another scale than 20); mean_nota is the mean of the
 * projects' marks, rounded half up once. Write them with json_out_real(x / 1e4, 4) and (x / 1e5,
 * 5). Where the instructor's tests make the mark, marks.h weighs them.
 *
 * Marks: passed and xpassed are good, failed and errors are bad; skipped, xfailed and deselected
 * are neither. A module that ended badly (time limit, crash, lost, failed set-up, …) with nothing
 * bad reported is one error, else ending early would raise a mark. What is the cluster's fault
 * counts for nothing: the project's mark is null, the evaluation is incomplete. */
#ifndef NODE_SCORE_SUMMARY_H
#define NODE_SCORE_SUMMARY_H

#include "node/doc/doc.h"
#include "proto/base/opt.h"

struct adjustment;
struct criteria;
struct parts_result;
struct points;

enum summary_status {
    SUMMARY_SUBMITTED,
    SUMMARY_PREPARING, /* or there are repositories that still are to be cloned */
    SUMMARY_RUNNING,
    SUMMARY_DONE,      /* sealed and committed */
    SUMMARY_CANCELLED, /* likewise, after a cancel */
    SUMMARY_FAILED,    /* likewise, and not one project could be planned */
    SUMMARY_STATUS_COUNT
};

/* "submitted", …, as in the API. */
const char *summary_status_name(enum summary_status status);
bool summary_status_parse(const char *name, enum summary_status *out);

/* The status alone, of what the document says: cheap. summary_init() with nothing running says the
 * same. */
enum summary_status summary_status_of(const struct doc *doc);

enum summary_phase { SUMMARY_PENDING, SUMMARY_EXECUTING, SUMMARY_FINISHED };

/* "pending", "running", "done": a module's status in the API. */
const char *summary_phase_name(enum summary_phase phase);

/* Counts of many modules. */
struct summary_tally {
    uint64_t passed; /* without xpassed */
    uint64_t failed; /* without errors */
    uint64_t errors;
    uint64_t skipped;
    uint64_t xfailed;
    uint64_t xpassed;
    uint64_t deselected;
};

/* "passed" as the API counts it (with xpassed), and "failed" as marks and /stats count it (with
 * errors). */
uint64_t summary_good(const struct summary_tally *tally);
uint64_t summary_bad(const struct summary_tally *tally);

void summary_add_tally(struct summary_tally *to, const struct summary_tally *from);

/* Of several outcomes, the one with the largest gravity is that of the whole. */
int summary_gravity(enum outcome outcome);

/* Says whether an outcome is bad news even when no single test was reported as bad. */
bool summary_is_bad(enum outcome outcome);

struct summary_marks {
    uint32_t passed_e4; /* %passed in 1/10,000 of a percent: 0 … 1,000,000 */
    uint32_t failed_e4;
    uint32_t nota_e5; /* 0 … 2,000,000 for 0 … 20 */
    uint32_t scale;   /* the best mark */
};

/* `scale`: the best mark, 1 … DOC_SCALE_MAX. */
struct summary_marks summary_marks_of(const struct summary_tally *tally, uint32_t scale);

__extension__ typedef unsigned __int128 summary_wide;

/* `part` of `whole` (not 0, and no less) in units of 1/`unit`, rounded half up. */
uint32_t summary_share(summary_wide part, summary_wide whole, uint32_t unit);

/* What is running now and thus in no document. */
struct summary_running {
    uint32_t p, m;
    uint32_t n;             /* the attempt */
    uint32_t repeats;       /* a set of enum repeat */
    const char *addr;       /* where; or NULL */
    uint64_t node;          /* id_node_short() of that node */
    uint64_t start_ms;      /* wall clock */
    struct doc_tally tally; /* so far */
};

struct summary_live {
    uint64_t now_ms; /* wall clock */
    bool preparing;  /* somebody fetches, unpacks or builds for this evaluation */
    const struct summary_running *running;
    size_t running_count;
    struct periods periods;
};

/* One file, also if it runs in parts (parts.h). */
struct summary_module {
    uint32_t p, m; /* of its first part */
    const char *path; /* borrowed from the document, as is all text here */
    enum summary_phase phase;
    enum outcome outcome; /* OUTCOME_NONE until it has finished */
    enum blame blame;
    struct summary_tally tally; /* while it runs: so far, and not yet in the sums */
    struct summary_marks marks;
    uint64_t ms;
    uint64_t node;    /* id_node_short() of who executed it; 0 for nobody */
    const char *addr; /* NULL until somebody runs it */
    uint32_t attempts;
    uint32_t repeats; /* while it runs: a set of enum repeat */
    bool cached;
    const struct doc_rec *rec; /* the record that counts, or NULL */
    bool is_given;             /* sent along with the projects: the instructor's */
    bool is_masked;            /* in a view: its results are left out (node/report/view.h) */
    bool saw_hidden; /* its complete run has hidden tests, which all of its texts may quote */
    uint32_t parts;              /* how many it runs in; 0: the plan divides no files */
    struct parts_result *joined; /* what `rec` belongs to if it has several parts; else NULL */
    /* Of a visible module with `saw_hidden`: its second run (node/doc/doc_runs.h), which has the
     * same path and test ids, and is in no sum. Else NULL. */
    const struct summary_module *second;
};

/* The records that have the tests, output and files of a module, in order: `rec`, or those of its
 * parts. Returns borrowed. */
const struct doc_rec *const *summary_records(const struct summary_module *module, size_t *count);

/* A function of the instructor's that no project finished in time: then the limit is at fault. */
struct summary_late {
    const char *path; /* of its module */
    const char *name;
};

#define SUMMARY_FAULTS_MAX 8

struct summary_project {
    uint32_t p;
    const char *name;
    struct student_facts student;
    struct doc_standing standing; /* in the class of an assignment; `marks` follow it */
    uint64_t files_id; /* identifies its files; 0 in an assignment, and before they are cloned */
    const char *source;       /* pins the commit as soon as that is known */
    const char *requirements; /* or NULL */
    const char *repeated;     /* as in the record of one of its modules, or NULL */
    const char *python;       /* its minor version, or NULL */
    const char *recipe;       /* in one line, or NULL */
    const char *compared;     /* as in struct doc_recipe */
    const struct hash *ini;   /* the blob of all of it, or NULL */
    const char *as_of, *todays_error;   /* as in struct doc_choices */
    const char *const *notes; /* for the user */
    size_t note_count;
    struct doc_words note_codes; /* as in struct doc_plan */
    size_t caveat_count;         /* see caveats.h */
    struct repaired repair;        /* if it has a nota, and this repair keeps it from passing */
    uint64_t skipped_modules;    /* that skip themselves; each is one of `tally.skipped` */
    const char *unset;           /* as in struct doc_recipe */
    enum summary_phase phase; /* finished: planned and every module is */
    enum outcome outcome;     /* of the whole, when finished: the worst of its modules' */
    enum blame blame;
    const char *message;        /* why it failed as a whole, or NULL */
    const struct hash *log;     /* the build log's blob, or NULL */
    struct summary_tally tally; /* of finished modules */
    const struct doc_fault *faults[SUMMARY_FAULTS_MAX]; /* those with different first lines */
    size_t fault_count;
    uint64_t only_alone, only_together; /* as in struct doc_rec, as is the next */
    uint32_t coverage;
    struct summary_marks marks;
    bool has_nota; /* false: the cluster's fault, or nobody has one (`summary.withheld`); shown as null */
    /* For "N of M tests passed": unlike `tally`, they count every test that the mark counts, also
     * the tests that the project skipped or could not collect. */
    uint64_t tests_passed, tests_total;
    uint64_t failed_skips; /* of the instructor's tests: skipped or xfailed, which counts as failed */
    summary_wide whole; /* the worth (weights.h) of the best mark; 0: each test counts the same */
    int64_t earned;     /* of `whole`; may be more, or negative */
    bool has_score;     /* the instructor's tests have a format, so reports show these two */
    bool is_unsupported; /* it has no mark, because the mesh cannot install something */
    bool is_over_limit; /* so it has no mark, and `message` names the limit */
    bool is_ungraded;   /* no mark: their format could not grade it, or see struct doc_lacks */
    bool needs_submodule; /* a missing submodule is the reason for that */
    bool is_provisional; /* another result may replace this one */
    bool is_outdated;                    /* the automatic mark has changed since the adjustment */
    bool is_url;                         /* advice names options, and no file */
    char suggested_date[SETTING_DATE_TEXT];  /* for as_of_put_note(); may be empty */
    bool is_aged;                        /* that date is suggested for the commit's age */
    const struct adjustment *adjustment; /* NULL, unless review_apply() has set it */
    const struct criteria *criteria;     /* likewise */
    const struct points *points;         /* with `criteria`: one for each */
    bool is_tests_only; /* its assignment has criteria, which this mark ignores */
    uint64_t executed, executing, pending;
    uint64_t ms;                       /* of its modules, added up */
    size_t first_module, module_count; /* its modules: summary.modules[first_module …] */
    uint64_t elsewhere; /* tests that `pytest --mesh` runs on the caller's machine */
};

/* Adds a module's counts, time and outcome to its project, and sets the module's marks. */
void summary_count_module(struct summary_project *self, struct summary_module *module,
                          uint32_t scale);

/* A reason to doubt the marks. */
struct summary_warning {
    const char *kind; /* static, kebab-case */
    char *path;       /* the file or test that it is about; "" for none */
    char *why;
    char *brief; /* if `why` lists tests: one sentence with their number instead; else NULL */
    struct opt_list tests; /* with `brief`: their ids, sorted */
};

struct summary_rules {
    struct doc_grading grading;
    struct doc_hidden hidden[]; /* borrow their texts */
};

struct summary {
    uint64_t id;
    const char *name;
    const char *repository; /* the name of its only project, if that is a repository; or NULL */
    const char *by;    /* who asked for it; or NULL */
    struct doc_user user;
    uint64_t rerun_of; /* the evaluation that it runs again; 0: none */
    uint64_t created_ms;
    struct doc_hand_in hand_in;
    enum summary_status status;
    struct summary_tally tally;
    struct summary_marks marks; /* over all tests */
    uint32_t mean_nota_e5;
    uint32_t scale;     /* the best mark */
    bool has_mean_nota; /* false: no project has a mark */
    bool knows_caveats; /* RULE_CAVEATS applies */
    size_t caveat_count; /* of all projects */
    bool incomplete;
    bool degraded; /* doc_is_provisional() */
    uint64_t executed, executing, pending; /* modules */
    uint64_t eval_ms;
    struct summary_project *projects; /* the controls follow, and are in no sum */
    size_t project_count, control_count;
    struct summary_module *modules; /* in order of (p, m), one a file; those of the controls follow */
    size_t module_count, control_module_count;
    struct summary_module *seconds; /* for `summary_module.second`, in order of (p, m) */
    size_t second_count;
    struct summary_late *late;
    size_t late_count;
    struct summary_warning *warnings;
    size_t warning_count;
    const char *withheld; /* why nobody has a mark: the text of one of the warnings; or NULL */
    bool is_undecided;    /* nobody has a mark yet: that depends on results still to come */
    const struct doc_grading *grading; /* the rules in force, for node/marks/visibility.h; or NULL */
    const struct criteria *criteria;   /* NULL, unless review_apply() has set it */
    struct summary_rules *widened;     /* private: owns `grading` if it is not the request's */
};

/* Fills `out` (summary_fini) from a document and what runs now (NULL: nothing). Borrows from `doc`
 * and `live`, valid until the document changes. */
void summary_init(struct summary *out, const struct doc *doc, const struct summary_live *live);
void summary_fini(struct summary *self);
#define owned_summary __attribute__((cleanup(summary_fini))) struct summary

/* Returns borrowed, NULL if the evaluation has no such control. */
const struct summary_project *summary_control(const struct summary *self, enum doc_control which);

/* Says whether every module of the instructor's ran in this project, which may be NULL. */
bool summary_has_run(const struct summary *self, const struct summary_project *project);

/* By `marks`, even if the project has no mark. */
bool summary_has_full_marks(const struct summary_project *project);

/* Says whether a module is the instructor's, and has a record that counts. */
bool summary_has_given_result(const struct summary_module *module);

/* The identity that /stats counts a project by: its repository's URL, normalised (scheme, "www.",
 * ".git", trailing slash and "/tree/<branch>" dropped, host in lower case), else its folder's name.
 * Nothing that is found out later changes it. Returns owned. */
char *summary_identity(const struct doc *doc, uint32_t p);

#endif
