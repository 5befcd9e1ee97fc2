# Chooses the compiler, before project(): the one that CMAKE_C_COMPILER or CC names, else the first supported one on PATH.
# `cmake -P cmake/compiler.cmake` only tells whether there is one, which is how boot.sh knows when to install it.
include(${CMAKE_CURRENT_LIST_DIR}/lacking.cmake)

function(check_compiler is_supported)
    execute_process(COMMAND ${ARGN} -E ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/compiler.c
        RESULT_VARIABLE code OUTPUT_QUIET ERROR_QUIET)
    if(NOT code EQUAL 0)
        set(${is_supported} FALSE PARENT_SCOPE)
    endif()
endfunction()

block()
    set(named "${CMAKE_C_COMPILER}")
    if(named)
        separate_arguments(rest UNIX_COMMAND "${CMAKE_C_COMPILER_ARG1}") # the further words of CC, as in "ccache gcc"
        list(APPEND named ${rest})
    else()
        separate_arguments(named UNIX_COMMAND "$ENV{CC}")
    endif()
    set(is_supported TRUE)
    if(named)
        check_compiler(is_supported ${named})
    else()
        find_program(CMAKE_C_COMPILER NAMES cc gcc-16 clang-22 clang VALIDATOR check_compiler)
        set(is_supported "${CMAKE_C_COMPILER}")
        set(named cc)
    endif()
    if(NOT is_supported)
        list(JOIN named " " named)
        testmesh_lacks("GCC 16 or clang 22, and ${named} is neither")
    endif()
endblock()
