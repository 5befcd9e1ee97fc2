# Every library is found by pkg-config: some of Debian's CMake packages are broken (libzip's).
find_package(PkgConfig)
if(NOT PkgConfig_FOUND)
    testmesh_lacks(pkg-config)
endif()
find_package(Threads REQUIRED)

# find_system_library(NAME MODULE...): makes PkgConfig::NAME of the first module that exists.
macro(find_system_library name module)
    pkg_search_module(${name} IMPORTED_TARGET ${module} ${ARGN})
    if(NOT ${name}_FOUND)
        list(APPEND missing_libraries ${module})
    endif()
endmacro()
find_system_library(ARCHIVE libarchive)
find_system_library(CURL libcurl)
find_system_library(GIT2 libgit2)
find_system_library(JANSSON jansson)
find_system_library(MSGPACK msgpack-c msgpack) # the second is its name in Debian 12
find_system_library(SECCOMP libseccomp)
find_system_library(SODIUM libsodium)
find_system_library(UTF8PROC libutf8proc)
find_system_library(ZIP libzip)
find_system_library(ZLIB zlib)
find_system_library(ZSTD libzstd)
pkg_check_modules(EVENT IMPORTED_TARGET libevent_core libevent_extra)
if(NOT EVENT_FOUND)
    list(APPEND missing_libraries libevent)
endif()
if(missing_libraries)
    list(JOIN missing_libraries ", " missing_libraries)
    testmesh_lacks("the libraries and headers of ${missing_libraries}")
endif()

pkg_check_modules(CMOCKA QUIET IMPORTED_TARGET cmocka)
if(CMOCKA_FOUND) # The successors of what cmocka 2 deprecates, such as assert_in_range(), are not in version 1.
    target_compile_options(PkgConfig::CMOCKA INTERFACE -Wno-deprecated-declarations)
endif()
# Debian 13's msgpack-c names a relative include folder, which CMake refuses; the header lies in the compiler's own.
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
