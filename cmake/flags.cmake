# Warnings and hardening, for every target alike. Not -Wpedantic: it objects to %m in printf formats.
add_library(testmesh_flags INTERFACE)
target_compile_definitions(testmesh_flags INTERFACE _GNU_SOURCE _FILE_OFFSET_BITS=64
    TESTMESH_VERSION="${PROJECT_VERSION}")
target_include_directories(testmesh_flags INTERFACE ${PROJECT_SOURCE_DIR})
target_compile_options(testmesh_flags INTERFACE
    -Wall -Wextra -Wshadow -Wconversion -Wstrict-prototypes -Wmissing-prototypes
    -Wformat=2 -Wundef -Wvla -Wimplicit-fallthrough -Wswitch-enum
    -fstack-protector-strong -fstack-clash-protection -fno-strict-aliasing -fno-omit-frame-pointer)
# Unlike GCC, clang also warns of omitted fields after a designator, as in `[KIND] = {"text"}`.
target_compile_options(testmesh_flags INTERFACE $<$<C_COMPILER_ID:Clang>:-Wno-missing-field-initializers>)
target_link_options(testmesh_flags INTERFACE -Wl,-z,relro,-z,now)

# Asserts find our own bugs; they stay on in every build.
foreach(kind RELEASE RELWITHDEBINFO)
    string(REPLACE "-DNDEBUG" "" CMAKE_C_FLAGS_${kind} "${CMAKE_C_FLAGS_${kind}}")
endforeach()

if(TESTMESH_FAULTS)
    target_compile_definitions(testmesh_flags INTERFACE TESTMESH_FAULTS)
endif()
if(TESTMESH_WERROR)
    target_compile_options(testmesh_flags INTERFACE -Werror)
endif()
if(TESTMESH_SANITIZE)
    # -Og: the checks stay the same. Tests run much faster than with -O0, and it compiles much faster than -O1.
    target_compile_options(testmesh_flags INTERFACE
        -O${TESTMESH_SANITIZE_LEVEL} -fsanitize=address,undefined -fno-sanitize-recover=all)
    target_link_options(testmesh_flags INTERFACE -fsanitize=address,undefined)
elseif(TESTMESH_TSAN)
    target_compile_options(testmesh_flags INTERFACE -fsanitize=thread)
    target_link_options(testmesh_flags INTERFACE -fsanitize=thread)
elseif(CMAKE_BUILD_TYPE MATCHES "Rel")
    # Level 3 also checks buffers whose size is known only at run time.
    target_compile_options(testmesh_flags INTERFACE -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3)
endif()
if(TESTMESH_FUZZ)
    target_compile_options(testmesh_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()
