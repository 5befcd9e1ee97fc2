"""Checks marks while packages and indexes change at random (docs/internals/testing.md).

scenario  turns a seed into an index, nodes, events and runs
files     the projects, their lists of packages and their tests
index     serves the releases
runner    plays a scenario on real nodes
model     the versions that one installation may choose
judge     finds the faults in the results
"""
