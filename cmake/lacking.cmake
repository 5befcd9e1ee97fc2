# testmesh_lacks(TEXT): stops with the sentence "testmesh needs TEXT."
#
# pip hides that sentence, and installs only the plugin. The file below then goes into the wheel (pyproject.toml), so that
# the `testmesh` command can print it.
include_guard()

function(record_failure text)
    if(SKBUILD)
        file(WRITE ${CMAKE_SOURCE_DIR}/build/failure.txt "${text}")
    endif()
endfunction()

function(testmesh_lacks text)
    record_failure("it needs ${text}")
    message(FATAL_ERROR " testmesh needs ${text}.") # CMake does not wrap an indented line
endfunction()

record_failure("`pip install -v` shows why")
