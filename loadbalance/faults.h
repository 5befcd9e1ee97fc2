/* faults: deliberate bugs in the scheduler. The simulator switches them on one at a time, to prove
 * that its checks detect them. BALANCE_SOUND selects none. */
#ifndef LOADBALANCE_FAULTS_H
#define LOADBALANCE_FAULTS_H

enum balance_fault {
    BALANCE_SOUND,
    BALANCE_ASK_IN_VAIN, /* The agent repeats a claim at once although it got no work. */
    /* The queue takes a repeated report of a loss for a loss of the next attempt. */
    BALANCE_LOSS_TWICE,
    /* Modules are not run again when their project's list of modules (plan) is replaced. */
    BALANCE_KEEP_OLD_PLAN,
    /* A project that was given up is not prepared when its plan arrives later. */
    BALANCE_STAY_GIVEN_UP,
    BALANCE_DIVIDE_AT_LOSS, /* A short suite is divided when it loses its node. */
    /* An evaluation without a chore on a node waits for the chores of others to end. */
    BALANCE_NO_EXTRA_CHORE,
    BALANCE_IGNORE_BONDS, /* Modules that must share a process go to several slots. */
};

/* True if `self`, a queue or an agent, has the bug `which` switched on. Always false in a
 * release. */
#ifdef TESTMESH_FAULTS
#define BALANCE_BREAKS(self, which) ((self)->config.fault == (which))
#else
#define BALANCE_BREAKS(self, which) false
#endif

#endif
