/* Only the compilers that can build testmesh accept this file; see compiler.cmake. */
#if __clang_major__ < 22 && __GNUC__ < 16
#error "unsupported compiler"
#endif
