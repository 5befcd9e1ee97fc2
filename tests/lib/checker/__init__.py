"""Checks the promises of the mesh from outside, in the manner of Jepsen (docs/internals/testing.md).

schedule  turns a seed into steps
cluster   runs the nodes, and applies the steps that are faults
clients   apply the other steps, over HTTP
students  hand in through nginx, for the clients
work      the projects, and their right marks
history   the file with all faults, requests and responses
judge     finds the violations in a history
"""
