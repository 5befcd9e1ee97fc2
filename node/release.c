#include "node/release.h"

#include "node/store/backup.h"
#include "proto/wire/member.h"

#define QUOTED(word)  #word
#define DIGITS(macro) QUOTED(macro)

#define FORMAT_LINE   "data format " DIGITS(DATA_FORMAT) "\n"
#define PROTOCOL_LINE "protocol " DIGITS(WIRE_VERSION) "\n"
#ifdef TESTMESH_COMMIT
#define COMMIT_LINE "commit " TESTMESH_COMMIT "\n"
#else
#define COMMIT_LINE ""
#endif

const char *release_describe(void)
{
    return "testmesh " TESTMESH_VERSION "\n" FORMAT_LINE PROTOCOL_LINE COMMIT_LINE;
}
