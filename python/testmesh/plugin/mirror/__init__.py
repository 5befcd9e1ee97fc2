"""Mirror mode: the mesh runs the tests that were collected here, with the packages that are installed here.

run.py has the steps. packages.py, files.py and tests.py describe this machine to the mesh, playback.py reports the
results, and local.py runs the remaining tests here.
"""
