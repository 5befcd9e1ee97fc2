/* release: identifies this program, for `testmesh --version`. */
#ifndef NODE_RELEASE_H
#define NODE_RELEASE_H

/* Returns static lines: the version, the data format, the protocol version and, if the build knows
 * it, the commit. Scripts read the first line, "testmesh 0.9.0". */
const char *release_describe(void);

#endif
