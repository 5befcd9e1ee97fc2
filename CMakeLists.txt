cmake_minimum_required(VERSION 4.4)
include(cmake/compiler.cmake)
project(testmesh VERSION 0.10.0 LANGUAGES C)

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

option(TESTMESH_SANITIZE "Build with AddressSanitizer and UndefinedBehaviorSanitizer" OFF)
option(TESTMESH_TSAN "Build with ThreadSanitizer" OFF)
option(TESTMESH_FUZZ "Build the libFuzzer targets (needs clang)" OFF)
option(TESTMESH_TESTS "With the tests and benchmarks, where cmocka is; an image is built without" ON)
option(TESTMESH_FAULTS "With the switches by which the simulator breaks a rule of the mesh" OFF)
option(TESTMESH_WERROR "Treat warnings as errors" OFF)
set(TESTMESH_SANITIZE_LEVEL g CACHE STRING "The optimisation level of a build with TESTMESH_SANITIZE")

# The program gets byte code for the nodes' default Python. Like a node, the build asks for it from /, where no
# .python-version applies.
execute_process(COMMAND python3 -c "import sys; print(sys.executable, end='')" WORKING_DIRECTORY /
    OUTPUT_VARIABLE python3)
if(NOT python3)
    testmesh_lacks(python3)
endif()

include(cmake/flags.cmake)
include(cmake/libraries.cmake)
include(cmake/rooms.cmake)
include(cmake/embed.cmake)

add_subdirectory(proto)
add_subdirectory(loadbalance)
add_subdirectory(runner)
add_subdirectory(node)
add_subdirectory(cli)
if(TESTMESH_TESTS AND CMOCKA_FOUND)
    add_subdirectory(bench)
    enable_testing()
    add_subdirectory(tests)
endif()
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/deploy/testmesh.service.in) # images are built without
    include(cmake/install.cmake)
endif()
