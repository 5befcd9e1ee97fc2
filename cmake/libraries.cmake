# Every library is found by pkg-config: some of Debian's CMake packages are broken (libzip's).
find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
pkg_check_modules(EVENT REQUIRED IMPORTED_TARGET libevent_core libevent_extra)
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(JANSSON REQUIRED IMPORTED_TARGET jansson)
pkg_check_modules(ARCHIVE REQUIRED IMPORTED_TARGET libarchive)
pkg_check_modules(ZIP REQUIRED IMPORTED_TARGET libzip)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(UTF8PROC REQUIRED IMPORTED_TARGET libutf8proc)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(SECCOMP REQUIRED IMPORTED_TARGET libseccomp)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(GIT2 REQUIRED IMPORTED_TARGET libgit2)
pkg_check_modules(CMOCKA QUIET IMPORTED_TARGET cmocka)
if(CMOCKA_FOUND) # The successors of what cmocka 2 deprecates, such as assert_in_range(), are not in version 1.
    target_compile_options(PkgConfig::CMOCKA INTERFACE -Wno-deprecated-declarations)
endif()
# The package is called msgpack in Debian 12 and msgpack-c since version 6.
pkg_search_module(MSGPACK REQUIRED IMPORTED_TARGET msgpack-c msgpack)
# Debian 13's names a relative include folder, which CMake refuses; the header lies in the compiler's own.
list(FILTER MSGPACK_INCLUDE_DIRS INCLUDE REGEX "^/")
set_target_properties(PkgConfig::MSGPACK PROPERTIES INTERFACE_INCLUDE_DIRECTORIES "${MSGPACK_INCLUDE_DIRS}")

# The shared libarchive loads libxml2 and ICU for a format that we do not read: 38 MB that a wheel would have to bundle.
option(TESTMESH_STATIC_ARCHIVE "Link only the used parts of libarchive into the program" OFF)
if(TESTMESH_STATIC_ARCHIVE)
    find_library(ARCHIVE_STATIC libarchive.a HINTS ${ARCHIVE_LIBDIR} REQUIRED)
    set_target_properties(PkgConfig::ARCHIVE PROPERTIES INTERFACE_LINK_LIBRARIES "${ARCHIVE_STATIC};bz2;lzma;z;zstd")
endif()

# A security update of libgit2 can bound one object's size; images without updates have an older one.
include(CheckCSourceCompiles)
set(CMAKE_REQUIRED_LIBRARIES PkgConfig::GIT2)
check_c_source_compiles("#include <git2.h>
int main(void) { return GIT_OPT_SET_PACK_MAX_OBJECT_SIZE; }" GIT2_BOUNDS_OBJECTS)
unset(CMAKE_REQUIRED_LIBRARIES)
