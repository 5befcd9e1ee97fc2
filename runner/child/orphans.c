#include "runner/child/orphans.h"

#include "proto/base/clock.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define POLL_US 1000

void orphans_adopt(void) { prctl(PR_SET_CHILD_SUBREAPER, 1); }

void orphans_await(uint64_t limit_ms)
{
    uint64_t deadline_ms = clock_mono_ms() + limit_ms;
    while (clock_mono_ms() < deadline_ms) {
        pid_t reaped = waitpid(-1, NULL, WNOHANG);
        if (reaped < 0)
            break;
        if (reaped == 0)
            usleep(POLL_US);
    }
    prctl(PR_SET_CHILD_SUBREAPER, 0); /* It would outlast an exec. */
}
