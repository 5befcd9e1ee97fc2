# testmesh_embed(TARGET SYMBOL FILE)
#
# Puts the file's bytes into TARGET: `extern const unsigned char SYMBOL[]` and `extern const size_t SYMBOL_len`. A zero
# byte that is not counted follows the bytes.
function(testmesh_embed target symbol file)
    cmake_path(ABSOLUTE_PATH file)
    set(stub ${CMAKE_CURRENT_BINARY_DIR}/embed_${symbol}.c)
    file(CONFIGURE OUTPUT ${stub} @ONLY CONTENT [[
#include <stddef.h>
const unsigned char @symbol@[] = {
#embed "@file@" suffix(,)
0};
const size_t @symbol@_len = sizeof @symbol@ - 1;
]])
    set_source_files_properties(${stub} PROPERTIES OBJECT_DEPENDS ${file}) # it may have to be generated first
    target_sources(${target} PRIVATE ${stub})
endfunction()
