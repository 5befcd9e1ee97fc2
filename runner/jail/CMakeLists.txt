# The per-job part, as a shared object that Python loads inside a jail: libc only, no sanitizers.
add_library(testmesh_confine SHARED confine.c confine_copy.c confine_limits.c confine_net.c confine_payload.c)
set_target_properties(testmesh_confine PROPERTIES
    PREFIX "" OUTPUT_NAME testmesh-confine SUFFIX .so NO_SONAME ON
    LIBRARY_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
target_compile_definitions(testmesh_confine PRIVATE _GNU_SOURCE _FILE_OFFSET_BITS=64)
target_include_directories(testmesh_confine PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(testmesh_confine PRIVATE -O2 -fvisibility=hidden -Wall -Wextra -Wshadow
    -Wconversion -Wstrict-prototypes -Wmissing-prototypes -Wundef -Wvla -fstack-protector-strong)
target_link_options(testmesh_confine PRIVATE -Wl,-z,relro,-z,now,-z,defs)

# What opens a jail's way out from inside: libc only, no sanitizers.
add_executable(testmesh_gate gate_main.c gate.c)
set_target_properties(testmesh_gate PROPERTIES
    OUTPUT_NAME testmesh-gate RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
target_compile_definitions(testmesh_gate PRIVATE _GNU_SOURCE)
target_include_directories(testmesh_gate PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_options(testmesh_gate PRIVATE -O2 -fPIE -Wall -Wextra -Wshadow -Wconversion
    -Wstrict-prototypes -Wmissing-prototypes -Wundef -Wvla -fstack-protector-strong)
target_link_options(testmesh_gate PRIVATE -pie -Wl,-z,relro,-z,now)

testmesh_room(jail
    SOURCES jail.c jail_advice.c jail_start.c jail_helper.c jail_probe.c jail_runtime.c gate.c gate_network.c
            filter.c confine_spec.c confine.c confine_copy.c confine_limits.c confine_net.c confine_payload.c
            file_rules.c restrictions.c restrictions_probe.c
    USES child PkgConfig::SECCOMP)
testmesh_embed(jail jail_confine_bytes ${CMAKE_CURRENT_BINARY_DIR}/testmesh-confine.so)
testmesh_embed(jail jail_gate_bytes ${CMAKE_CURRENT_BINARY_DIR}/testmesh-gate)
testmesh_embed(jail restrictions_trial_py restrictions_trial.py)
add_dependencies(jail testmesh_confine testmesh_gate)
