add_subdirectory(accounts)
add_subdirectory(scripts)
add_subdirectory(exports)
add_subdirectory(assignments)
