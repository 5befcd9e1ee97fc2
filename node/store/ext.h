/* ext: what a blob is, by the ending of its file's name. */
#ifndef NODE_STORE_EXT_H
#define NODE_STORE_EXT_H

#define STORE_EXT_BUNDLE "zst"    /* a project's files, or an overlay's */
#define STORE_EXT_CASES  "jsonl"  /* every test of a module */
#define STORE_EXT_OUTPUT "log"    /* what a module printed */
#define STORE_EXT_FILES  "zip"    /* the files that a process of tests returned */
#define STORE_EXT_SET_UP "txt"    /* what a project's set-up said */
#define STORE_EXT_SECRET "sealed" /* node/eval/secret.h */
#define STORE_EXT_PARCEL "env"    /* an environment for other nodes: node/parcels/ */

#define STORE_EXTS                                                                                 \
    STORE_EXT_BUNDLE, STORE_EXT_CASES, STORE_EXT_OUTPUT, STORE_EXT_SET_UP, STORE_EXT_SECRET,       \
        STORE_EXT_PARCEL, STORE_EXT_FILES

#endif
