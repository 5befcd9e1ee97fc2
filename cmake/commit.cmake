# Sets `commit` to the one that is being built: TESTMESH_COMMIT, else HEAD of this checkout, else nothing.
set(TESTMESH_COMMIT "" CACHE STRING "The commit for --version, if the sources are no checkout")
set(commit "${TESTMESH_COMMIT}")
if(commit STREQUAL "" AND EXISTS ${PROJECT_SOURCE_DIR}/.git)
    set(ask WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
    execute_process(COMMAND git rev-parse --absolute-git-dir OUTPUT_VARIABLE git_folder ${ask})
    # The reflog changes whenever HEAD does. Without one, a later build could name an outdated commit.
    if(git_folder AND EXISTS ${git_folder}/logs/HEAD)
        execute_process(COMMAND git rev-parse --short=12 HEAD OUTPUT_VARIABLE commit ${ask})
        set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${git_folder}/logs/HEAD)
    endif()
endif()
