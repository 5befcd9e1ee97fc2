testmesh_room(api
    SOURCES api.c cancel.c drain.c edit_request.c leave.c network.c node_list.c operator.c page.c parameters.c routes.c
            handed_back.c setup.c stats.c
    USES request report submit metrics)
testmesh_embed(api openapi_json ${PROJECT_SOURCE_DIR}/docs/openapi.json)
testmesh_embed(api web_page_html ${PROJECT_SOURCE_DIR}/web/page.html)
file(GLOB_RECURSE files CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}/web
     ${PROJECT_SOURCE_DIR}/web/[a-z]*.js ${PROJECT_SOURCE_DIR}/web/[a-z]*.css ${PROJECT_SOURCE_DIR}/web/[a-z]*.svg)
set(assets "")
foreach(file ${files})
    string(MAKE_C_IDENTIFIER web_${file} symbol)
    testmesh_embed(api ${symbol} ${PROJECT_SOURCE_DIR}/web/${file})
    string(APPEND assets "ASSET(${symbol},\"${file}\")")
endforeach()
set_property(SOURCE page.c APPEND PROPERTY COMPILE_DEFINITIONS "WEB_ASSETS=${assets}")
