set(table ${PROJECT_SOURCE_DIR}/runner/describe/describe_servers.py)
set(rows ${CMAKE_CURRENT_BINARY_DIR}/services.inc)
file(GLOB scripts CONFIGURE_DEPENDS *.sh)
set(writer ${PROJECT_SOURCE_DIR}/cmake/service_rows.py)
# Written when the build is configured, because the linters build nothing.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${table} ${scripts} ${writer})
execute_process(COMMAND ${python3} ${writer} ${rows}.new ${table} ${CMAKE_CURRENT_SOURCE_DIR}
    COMMAND_ERROR_IS_FATAL ANY)
file(COPY_FILE ${rows}.new ${rows} ONLY_IF_DIFFERENT)

# Pure: the table, and sets of its rows.
testmesh_room(services_core SOURCES services.c USES base)
target_include_directories(services_core PRIVATE ${CMAKE_CURRENT_BINARY_DIR})

testmesh_room(services SOURCES installed.c USES services_core)
