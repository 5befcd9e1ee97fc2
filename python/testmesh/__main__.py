"""`python -m testmesh` is the command `testmesh`."""

from testmesh import main

main()
