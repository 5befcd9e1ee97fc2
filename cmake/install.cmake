# `cmake --install` and `cpack`: the program, what shells and readers want of it, and a service.
include(GNUInstallDirs)

option(TESTMESH_DEBIAN "Install as Debian's policy demands" OFF)

# Libraries outside the system's folders are found after the installation, too.
set_target_properties(testmesh PROPERTIES INSTALL_RPATH_USE_LINK_PATH ON)
install(TARGETS testmesh RUNTIME COMPONENT program)
if(TESTMESH_DEBIAN) # A compiler outside of /usr may add its own folder. In the wheel, auditwheel removes that.
    install(CODE "file(RPATH_REMOVE FILE \"\$ENV{DESTDIR}${CMAKE_INSTALL_FULL_BINDIR}/testmesh\")" COMPONENT program)
endif()

# The program knows its options best.
set(texts ${CMAKE_CURRENT_BINARY_DIR}/texts)
install(CODE "set(texts [[${texts}]])" COMPONENT service)
install(CODE [=[
    set(program [[$<TARGET_FILE:testmesh>]])
    file(MAKE_DIRECTORY "${texts}")
    execute_process(COMMAND "${program}" manual OUTPUT_FILE "${texts}/testmesh.1" COMMAND_ERROR_IS_FATAL ANY)
    foreach(shell bash zsh fish)
        execute_process(COMMAND "${program}" completion ${shell} OUTPUT_FILE "${texts}/${shell}"
                        COMMAND_ERROR_IS_FATAL ANY)
    endforeach()]=] COMPONENT service)
set(manual ${texts}/testmesh.1)
set(zsh_folder site-functions)
if(TESTMESH_DEBIAN)
    install(CODE "execute_process(COMMAND gzip -9nf [[${manual}]] COMMAND_ERROR_IS_FATAL ANY)" COMPONENT service)
    set(manual ${manual}.gz)
    set(zsh_folder vendor-completions) # Debian's zsh reads site-functions only below /usr/local
endif()
install(FILES ${manual} DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT service)
install(FILES ${texts}/bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME testmesh
        COMPONENT service)
install(FILES ${texts}/zsh DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/${zsh_folder} RENAME _testmesh COMPONENT service)
install(FILES ${texts}/fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d RENAME testmesh.fish
        COMPONENT service)

# `cmake --install --prefix` chooses the prefix late, so the unit gets its paths when it is installed.
set(settings_folder ${CMAKE_INSTALL_SYSCONFDIR})
if(TESTMESH_DEBIAN)
    set(settings_folder ${CMAKE_INSTALL_FULL_SYSCONFDIR})
endif()
install(FILES deploy/testmesh.conf DESTINATION ${settings_folder}/testmesh COMPONENT service)
install(FILES deploy/testmesh.service.in DESTINATION lib/systemd/system RENAME testmesh.service COMPONENT service)
install(CODE "
    get_filename_component(prefix \"\${CMAKE_INSTALL_PREFIX}/\" ABSOLUTE)
    get_filename_component(program_folder [[${CMAKE_INSTALL_BINDIR}]] ABSOLUTE BASE_DIR \"\${prefix}\")
    get_filename_component(settings_folder [[${settings_folder}]] ABSOLUTE BASE_DIR \"\${prefix}\")
    configure_file([[${CMAKE_CURRENT_SOURCE_DIR}/deploy/testmesh.service.in]]
                   \"\$ENV{DESTDIR}\${prefix}/lib/systemd/system/testmesh.service\" @ONLY NO_SOURCE_PERMISSIONS)"
        COMPONENT service)
install(FILES LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR} RENAME copyright COMPONENT service)
install(PROGRAMS nginx/render.sh DESTINATION ${CMAKE_INSTALL_DATADIR}/testmesh/nginx COMPONENT service)
install(FILES nginx/front.conf.in DESTINATION ${CMAKE_INSTALL_DATADIR}/testmesh/nginx COMPONENT service)

# ---- the Debian package ----

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME testmesh)
set(CPACK_PACKAGE_VENDOR testmesh)
set(CPACK_PACKAGE_CONTACT "The testmesh team <testmesh@example.invalid>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "peer-to-peer mesh that runs the tests of Python projects")
set(CPACK_DEBIAN_PACKAGE_DESCRIPTION "Nodes run pytest suites in sandboxes, on one machine or many, and grade them.
This package has the node, its command-line client and a systemd service.")
set(CPACK_SET_DESTDIR ON) # otherwise the unit would name the staging folder
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION devel)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "adduser, bubblewrap, ca-certificates, python3-pip, python3-venv")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "gcc, g++, make, python3-dev")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "nginx, postgresql, redis-server | valkey-server")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
    ${CMAKE_CURRENT_SOURCE_DIR}/deploy/debian/postinst ${CMAKE_CURRENT_SOURCE_DIR}/deploy/debian/prerm
    ${CMAKE_CURRENT_SOURCE_DIR}/deploy/debian/postrm ${CMAKE_CURRENT_SOURCE_DIR}/deploy/debian/conffiles)
if(TESTMESH_DEBIAN)
    string(TIMESTAMP build_date "%a, %d %b %Y %H:%M:%S +0000" UTC)
    configure_file(deploy/debian/changelog.in ${texts}/changelog @ONLY)
    execute_process(COMMAND gzip -9nf ${texts}/changelog COMMAND_ERROR_IS_FATAL ANY)
    install(FILES ${texts}/changelog.gz README.md CHANGELOG.md DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT service)
    install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT service PATTERN generate.py EXCLUDE)
endif()
include(CPack)
