# job_core is pure: what records and ends mean. job runs jobs.
testmesh_room(job_core
    SOURCES record.c verdict.c verdict_case.c verdict_judge.c verdict_function.c verdict_next.c
            verdict_join.c verdict_fault.c together.c outputs.c own_time.c disturbance.c cores.c
            session_plan.c wire.c args.c
    USES base child_core PkgConfig::MSGPACK)
testmesh_room(job
    SOURCES engine.c load.c job.c job_prepare.c job_result.c job_next.c job_script.c job_together.c session.c server.c environment.c spec.c
            runtime.c engine_cores.c job_time.c job_early.c
    USES job_core child jail PkgConfig::EVENT)
foreach(part server records payload plugin names cause fresh given late source together watch compiler installer plain script
             build rounds run_main begin excerpt rewritten hidden caches ending syntax seeds slices services formats grades)
    testmesh_embed(job harness_${part} ../harness/${part}.py)
    list(APPEND harness ${CMAKE_CURRENT_SOURCE_DIR}/../harness/${part}.py)
endforeach()
foreach(table servers skip) # which describe.py has, too
    testmesh_embed(job harness_${table} ../describe/describe_${table}.py)
    list(APPEND harness ${CMAKE_CURRENT_SOURCE_DIR}/../describe/describe_${table}.py)
endforeach()
list(POP_FRONT harness) # the server itself is run from its source
set(codes ${CMAKE_CURRENT_BINARY_DIR}/codes)
add_custom_command(OUTPUT ${codes}
    COMMAND python3 ${PROJECT_SOURCE_DIR}/cmake/bytecode.py ${codes} ${harness}
    DEPENDS ${harness} ${PROJECT_SOURCE_DIR}/cmake/bytecode.py VERBATIM)
testmesh_embed(job harness_codes ${codes})
testmesh_embed(job harness_describe ${describe_zip})
add_dependencies(job describe_zip)

# What tests/it/test_job.py drives.
if(TESTMESH_TESTS)
    add_executable(job-run EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/tests/it/job/job_run.c)
    target_link_libraries(job-run PRIVATE job)
endif()
