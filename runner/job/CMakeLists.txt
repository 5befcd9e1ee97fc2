# job_core is pure: what records and ends mean. job runs jobs.
testmesh_room(job_core
    SOURCES record.c verdict.c verdict_case.c verdict_judge.c verdict_function.c verdict_next.c
            verdict_join.c verdict_fault.c together.c outputs.c own_time.c disturbance.c cores.c
            session_plan.c next_run.c stacks.c wire.c args.c
    USES base child_core PkgConfig::MSGPACK PkgConfig::UTF8PROC)
testmesh_room(job
    SOURCES engine.c load.c job.c job_prepare.c job_result.c job_next.c job_script.c job_together.c session.c server.c environment.c spec.c
            runtime.c engine_cores.c job_time.c job_early.c job_preload.c job_stacks.c
    USES job_core child jail PkgConfig::EVENT)

# The files that runtime.c writes to disk: the harness, the modules that it shares (SHARED in its loader.py), the byte
# code of these, and describe.zip.
file(GLOB harness CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/runner/harness/*.py)
foreach(module ask_backend_hooks describe_dotenv describe_places describe_servers describe_skip)
    list(APPEND harness ${PROJECT_SOURCE_DIR}/runner/describe/${module}.py)
endforeach()
foreach(module excuse identity roles serial) # shared with the plugin
    list(APPEND harness ${PROJECT_SOURCE_DIR}/python/testmesh/plugin/mirror/${module}.py)
endforeach()
list(APPEND harness ${PROJECT_SOURCE_DIR}/runner/formats/_generators.py) # shared with the kernels of notebooks
set(compiled ${harness})
list(REMOVE_ITEM compiled ${PROJECT_SOURCE_DIR}/runner/harness/loader.py) # it is run from its source
set(codes ${CMAKE_CURRENT_BINARY_DIR}/codes)
add_custom_command(OUTPUT ${codes}
    COMMAND ${python3} ${PROJECT_SOURCE_DIR}/cmake/bytecode.py ${codes} ${compiled}
    DEPENDS ${compiled} ${PROJECT_SOURCE_DIR}/cmake/bytecode.py VERBATIM)
set(rows "")
foreach(path ${harness} ${codes} ${describe_zip})
    cmake_path(GET path FILENAME name)
    cmake_path(GET path STEM stem)
    testmesh_embed(job harness_${stem} ${path})
    string(APPEND rows "RUNTIME_FILE(\"${name}\", harness_${stem})\n")
endforeach()
file(CONFIGURE OUTPUT runtime_files.tbl CONTENT "${rows}")
set_source_files_properties(runtime.c PROPERTIES INCLUDE_DIRECTORIES ${CMAKE_CURRENT_BINARY_DIR})
add_dependencies(job describe_zip)

# What tests/it/test_job.py drives.
if(TESTMESH_TESTS)
    add_executable(job-run EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/tests/it/job/job_run.c)
    target_link_libraries(job-run PRIVATE job)
endif()
