/* changes: finds the parts of an evaluation's JSON that differ between two versions, so that an
 * event stream can send only these parts. It does no I/O.
 *
 * A fingerprint stands for one version. It holds a hash for each project and each module, in the
 * order of the document. Equal hashes mean that the part need not be sent again. */
#ifndef NODE_REPORT_CHANGES_H
#define NODE_REPORT_CHANGES_H

#include <stddef.h>
#include <stdint.h>

struct changes_module {
    uint64_t name; /* the hash of the module's path */
    uint64_t text; /* the hash of its state and results */
};

struct changes_project {
    uint64_t text;
    size_t module_count;
};

struct changes_fingerprint {
    struct changes_project *projects;
    size_t project_count;
    struct changes_module *modules; /* the modules of all projects, concatenated */
    size_t module_count;
    uint64_t rest; /* the hash of the warnings, remarks and ignored files */
};

/* The result of a comparison: a flag for each part of the newer fingerprint, set if it changed. */
struct changes {
    bool *projects;
    bool *modules;
    bool rest;
};

/* Free the arrays. Both accept a zeroed struct. */
void changes_fingerprint_fini(struct changes_fingerprint *self);
void changes_fini(struct changes *self);

/* Initializes a fingerprint with zeroed arrays of the given lengths. */
void changes_reserve(struct changes_fingerprint *self, size_t projects, size_t modules);

/* Compares two fingerprints into `out`, which always needs changes_fini(). Returns false if a
 * project or module was removed, or a module replaced. A list of changes cannot express that, so
 * the caller must send the whole document. */
bool changes_find(const struct changes_fingerprint *before, const struct changes_fingerprint *now,
                  struct changes *out);

#endif
