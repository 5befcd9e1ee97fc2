/* cores: decides which waiting test modules may start while some are *quiet*, which means that they
 * need a CPU core to themselves. engine_cores.c applies the decisions. No I/O.
 *
 * Each quiet module takes one core. The other modules are moved to the remaining cores, and so need
 * one core together. If they cannot be moved, they need one each while a quiet module runs. */
#ifndef RUNNER_JOB_CORES_H
#define RUNNER_JOB_CORES_H

struct cores {
    unsigned count;   /* the cores that the node may use; at least 1 */
    bool is_fixed;    /* the system does not let the node move processes */
    unsigned quiet;   /* modules that run with a core of their own */
    unsigned others;  /* other modules that run */
    bool is_draining; /* a module has to wait, and no later one may overtake it; starts false */
};

/* Called for each waiting module, oldest first. Returns whether it starts now, and then counts it.
 */
bool cores_admit(struct cores *self, bool is_quiet);

#endif
