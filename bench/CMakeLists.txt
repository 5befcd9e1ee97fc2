# The mesh on real disks and links, with a runner that runs nothing.
add_executable(mesh-bench mesh_bench.c null_executor.c)
target_link_libraries(mesh-bench PRIVATE host)

# Fills a node's store with a large class, for deadline.py and stored.py.
add_executable(copy-attempt copy_attempt.c)
target_link_libraries(copy-attempt PRIVATE assignments_core store)
