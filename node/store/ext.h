/* ext: the kinds of blobs. A blob is stored as <hash>.<extension>, and the extension tells its
 * kind. */
#ifndef NODE_STORE_EXT_H
#define NODE_STORE_EXT_H

#define STORE_EXT_BUNDLE "zst"    /* the archive of a project or of an instructor's tests */
#define STORE_EXT_CASES  "jsonl"  /* the result of each test in a module */
#define STORE_EXT_OUTPUT "log"    /* the output of a module */
#define STORE_EXT_FILES  "zip"    /* the files that a process of tests returned */
#define STORE_EXT_SET_UP "txt"    /* the output of a project's set-up */
#define STORE_EXT_SECRET "sealed" /* an evaluation's encrypted secrets */
#define STORE_EXT_PARCEL "env"    /* an installed environment, compressed for other nodes */

#define STORE_EXTS                                                                                 \
    STORE_EXT_BUNDLE, STORE_EXT_CASES, STORE_EXT_OUTPUT, STORE_EXT_SET_UP, STORE_EXT_SECRET,       \
        STORE_EXT_PARCEL, STORE_EXT_FILES

#endif
