add_subdirectory(http)
add_subdirectory(doc)
add_subdirectory(score)
add_subdirectory(store)
add_subdirectory(marks)
add_subdirectory(swim)
add_subdirectory(own)
add_subdirectory(sync)
add_subdirectory(mesh)
add_subdirectory(net)
add_subdirectory(prepare)
add_subdirectory(eval)
add_subdirectory(host)
add_subdirectory(space)
add_subdirectory(env_transfer)
add_subdirectory(request)
add_subdirectory(report)
add_subdirectory(submit)
add_subdirectory(metrics)
add_subdirectory(api)
add_subdirectory(slots)
add_subdirectory(apps)

# ThreadSanitizer adds a thread to each process, and a process with threads cannot make a sandbox.
# So that build runs its helpers from the release build.
if(TESTMESH_TSAN)
    set_source_files_properties(machine.c PROPERTIES
        COMPILE_DEFINITIONS TESTMESH_HELPERS="${PROJECT_SOURCE_DIR}/build/release/testmesh")
endif()

# Threads beside the event loop.
testmesh_room(pool
    SOURCES pool.c
    USES base PkgConfig::EVENT Threads::Threads)

testmesh_room(node_options
    SOURCES options.c
    USES base)

# The daemon: the core, put together.
testmesh_room(node
    SOURCES address.c assemble.c early.c git_policy.c lag.c machine.c node.c repair.c restart.c scratch.c
            unsandboxed.c way_out.c
    USES node_options api parcels slots)

# The sample projects travel in the program, for `testmesh dev`.
file(GLOB_RECURSE samples CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} LIST_DIRECTORIES false
    ${PROJECT_SOURCE_DIR}/examples/*)
list(FILTER samples EXCLUDE REGEX "/(__pycache__|\\.pytest_cache|\\.git)/|\\.pyc$|^examples/class/")
list(TRANSFORM samples PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE sample_paths)
add_custom_command(OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/samples.zip
    COMMAND ${CMAKE_COMMAND} -E tar cf ${CMAKE_CURRENT_BINARY_DIR}/samples.zip --format=zip ${samples}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} DEPENDS ${sample_paths} VERBATIM)

include(${PROJECT_SOURCE_DIR}/cmake/commit.cmake)
if(NOT commit STREQUAL "")
    set_source_files_properties(release.c PROPERTIES COMPILE_DEFINITIONS TESTMESH_COMMIT="${commit}")
endif()

# The whole program except the list of applications. tests/CMakeLists.txt links it with an empty list.
add_library(program OBJECT main.c release.c)
testmesh_embed(program sample_projects ${CMAKE_CURRENT_BINARY_DIR}/samples.zip)
target_link_libraries(program PUBLIC node cli env intake jail)

add_executable(testmesh)
target_link_libraries(testmesh PRIVATE program apps)
