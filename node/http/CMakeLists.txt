# Pure: bytes in, values out. No I/O, no clock, no libevent.
testmesh_room(http_core
    SOURCES chars.c guard.c head.c media.c multipart.c parse.c problem.c query.c router.c
    USES base)

# The edge: sockets, deadlines, answers.
testmesh_room(http
    SOURCES answer.c conn.c exchange.c form.c intake.c server.c file.c stream.c compress.c
    USES http_core PkgConfig::EVENT PkgConfig::ZLIB)

# What tests/it/test_http.py talks to.
if(TESTMESH_TESTS)
    add_executable(http_testmain EXCLUDE_FROM_ALL ${CMAKE_CURRENT_SOURCE_DIR}/../../tests/it/http/serve.c)
    target_link_libraries(http_testmain PRIVATE http)
    set_target_properties(http_testmain PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
    set_property(GLOBAL APPEND PROPERTY TESTMESH_TESTS http_testmain)
endif()
