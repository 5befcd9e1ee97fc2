/* For cases that switch on a deliberate bug, to show that a check finds it. */
#ifndef TESTS_LIB_FAULTS_H
#define TESTS_LIB_FAULTS_H

/* Skips the case in a build without those switches. `./boot.sh test --ci` runs it. */
#ifdef TESTMESH_FAULTS
#define require_faults() (void)0
#else
#define require_faults() skip()
#endif

#endif
