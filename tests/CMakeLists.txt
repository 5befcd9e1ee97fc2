# A test belongs to the target whose name its folder has: tests/unit/base/test_buf.c links `base` and
# nothing else, so that a test of a pure room cannot reach I/O. A new file needs no line here.
function(testmesh_tests kind)
    file(GLOB folders CONFIGURE_DEPENDS LIST_DIRECTORIES true ${CMAKE_CURRENT_SOURCE_DIR}/${kind}/*)
    foreach(folder ${folders})
        get_filename_component(target ${folder} NAME)
        file(GLOB sources CONFIGURE_DEPENDS ${folder}/test_*.c)
        if(sources AND NOT TARGET ${target})
            message(FATAL_ERROR "tests/${kind}/${target} has tests, but no CMake target has that name")
        endif()
        foreach(source ${sources})
            get_filename_component(test ${source} NAME_WE)
            string(REPLACE "test_" "" test ${test})
            set(test ${kind}_${target}_${test})
            add_executable(${test} EXCLUDE_FROM_ALL ${source})
            target_link_libraries(${test} PRIVATE ${target} PkgConfig::CMOCKA)
            # Fully optimising the tests themselves would take longer than running them.
            target_compile_options(${test} PRIVATE "$<$<CONFIG:RelWithDebInfo>:-Og;-g1>")
            set_target_properties(${test} PROPERTIES
                RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
            add_test(NAME ${test} COMMAND ${test})
            set_property(GLOBAL APPEND PROPERTY TESTMESH_TESTS ${test})
        endforeach()
    endforeach()
endfunction()

testmesh_tests(unit)
testmesh_tests(it)
target_link_libraries(unit_submit_core_submit PRIVATE assignment_stages_core) # also tries supplied stages
if(TARGET it_net_blobs)
    target_link_options(it_net_blobs PRIVATE -Wl,--wrap=blob_file_open)
endif()
if(TARGET it_intake_lockin) # A sanitizer turns Landlock off, so this program has none in any build.
    set_property(TARGET it_intake_lockin PROPERTY LINK_LIBRARIES PkgConfig::CMOCKA PkgConfig::UTF8PROC)
    target_sources(it_intake_lockin PRIVATE ../runner/intake/lockin.c ../proto/base/mem.c ../proto/base/buf.c
                                            ../proto/base/saved.c ../proto/base/utf8.c)
    target_include_directories(it_intake_lockin PRIVATE ${PROJECT_SOURCE_DIR})
    target_compile_definitions(it_intake_lockin PRIVATE _GNU_SOURCE)
endif()
get_property(all_tests GLOBAL PROPERTY TESTMESH_TESTS)
add_custom_target(check-programs)
if(all_tests)
    add_dependencies(check-programs ${all_tests})
endif()
if(TARGET job-run) # what tests/it/test_job.py drives
    add_dependencies(check-programs job-run)
endif()

# The program without its applications, for test_core_alone.py. It reuses the objects of testmesh.
add_executable(testmesh-core lib/no_apps.c)
target_link_libraries(testmesh-core PRIVATE program)

# Fuzz targets: tests/fuzz/<target>/fuzz_<name>.c, with seeds in tests/fuzz/<target>/<name>/.
if(TESTMESH_FUZZ)
    add_custom_target(fuzzers)
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/*/fuzz_*.c)
    foreach(source ${sources})
        get_filename_component(folder ${source} DIRECTORY)
        get_filename_component(target ${folder} NAME)
        get_filename_component(name ${source} NAME_WE)
        add_executable(${name} EXCLUDE_FROM_ALL ${source})
        target_link_libraries(${name} PRIVATE ${target} PkgConfig::MSGPACK)
        target_link_options(${name} PRIVATE -fsanitize=fuzzer)
        set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzz)
        add_dependencies(fuzzers ${name})
    endforeach()
endif()

# A mesh in a simulated world: mesh-sim (docs/internals/testing.md).
if(TARGET mesh_core)
    add_subdirectory(sim)
endif()
