# The rules, without I/O: what may be installed, what a project says, whose fault a failure is.
testmesh_room(env_core SOURCES pytest_bound.c requirements.c list_policy.c indexes.c describe.c settings.c blame.c omitted.c given_set.c given_pins.c graph.c transcript.c turns.c USES base)

# describe.zip: the modules that read a project, the formats of course tests, and the libraries that they use, so that
# any Python can run it. One of the version that builds it finds all of it compiled.
set(describe_zip ${CMAKE_CURRENT_BINARY_DIR}/describe.zip)
set(describe_zip ${describe_zip} PARENT_SCOPE) # jobs carry it too
set(staged ${CMAKE_CURRENT_BINARY_DIR}/describe)

# bundle_library(FOLDER DEBIAN_PACKAGE [IMPORT name] [PARTS folder...]): adds the Python files of a library, or only those
# of some of its folders, and its license notice to describe.zip. Debian's copy is preferred; elsewhere python3 says
# where it is, under the name IMPORT if that is given.
function(bundle_library module package)
    cmake_parse_arguments(arg "" "IMPORT" "PARTS" ${ARGN})
    set(folder /usr/lib/python3/dist-packages/${module})
    set(notices /usr/share/doc/${package}/copyright)
    if(NOT EXISTS ${folder}/__init__.py)
        if(NOT arg_IMPORT)
            set(arg_IMPORT ${module})
        endif()
        execute_process(COMMAND ${python3} -c "import ${arg_IMPORT} as library; print(library.__path__[0], end='')"
            OUTPUT_VARIABLE folder ERROR_QUIET)
        string(REGEX REPLACE "/${module}$" "" site "${folder}")
        string(REPLACE "/" "_" name ${module})
        set(notices ${folder}/LICENSE* ${site}/*${name}-*-info/LICENSE* ${site}/*${name}-*-info/licenses/LICENSE*)
    endif()
    if(NOT folder)
        testmesh_lacks("the Python library ${module}, which Debian has as ${package}")
    endif()
    if(NOT arg_PARTS)
        set(arg_PARTS .)
    endif()
    foreach(part ${arg_PARTS})
        file(GLOB files ${folder}/${part}/*.py ${notices})
        set(notices "")
        list(APPEND bundled_files ${files})
        list(APPEND bundle_commands COMMAND ${CMAKE_COMMAND} -E make_directory ${staged}/${module}/${part}
                                    COMMAND ${CMAKE_COMMAND} -E copy ${files} ${staged}/${module}/${part})
    endforeach()
    set(bundled_folders ${bundled_folders} ${folder} PARENT_SCOPE)
    set(bundled_files ${bundled_files} PARENT_SCOPE)
    set(bundle_commands ${bundle_commands} PARENT_SCOPE)
endfunction()
bundle_library(packaging python3-packaging)
bundle_library(poetry/core python3-poetry-core IMPORT poetry.core PARTS constraints/version version version/pep440)
bundle_library(tomli python3-tomli IMPORT pip._vendor.tomli) # for a Python before 3.11
bundle_library(yaml python3-yaml)

file(GLOB modules CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/runner/describe/*.py)
file(GLOB formats CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/runner/formats/*.py)
set(grades ${PROJECT_SOURCE_DIR}/runner/harness/grades.py) # formats need it without the harness, too
set(own_plugins ${PROJECT_SOURCE_DIR}/runner/harness/own_plugins.py) # likewise
set(older_pythons ${PROJECT_SOURCE_DIR}/cmake/older_pythons.py)
add_custom_command(OUTPUT ${describe_zip}
    COMMAND ${CMAKE_COMMAND} -E rm -rf ${staged}
    ${bundle_commands}
    # Empty, so that poetry-core uses the one `packaging`, and an installed Poetry cannot take its place.
    COMMAND ${CMAKE_COMMAND} -E touch ${staged}/poetry/__init__.py ${staged}/poetry/core/__init__.py
            ${staged}/poetry/core/constraints/__init__.py
    COMMAND ${python3} ${older_pythons} ${staged} ${bundled_folders}
    COMMAND ${CMAKE_COMMAND} -E copy ${modules} ${staged}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${staged}/testmesh_formats
    COMMAND ${CMAKE_COMMAND} -E copy ${formats} ${staged}/testmesh_formats
    COMMAND ${CMAKE_COMMAND} -E copy ${grades} ${staged}/testmesh_formats/_grades.py
    COMMAND ${CMAKE_COMMAND} -E copy ${own_plugins} ${staged}/testmesh_formats/_own_plugins.py
    COMMAND ${CMAKE_COMMAND} -E copy ${PROJECT_SOURCE_DIR}/runner/describe/describe.py ${staged}/__main__.py
    COMMAND ${python3} -m compileall -q -b --invalidation-mode unchecked-hash -s ${staged} -p describe.zip ${staged}
    COMMAND ${CMAKE_COMMAND} -E chdir ${staged} ${CMAKE_COMMAND} -E tar cf ${describe_zip} --format=zip
            --mtime=2000-01-01 .
    DEPENDS ${modules} ${formats} ${grades} ${own_plugins} ${bundled_files} ${older_pythons} VERBATIM)
add_custom_target(describe_zip DEPENDS ${describe_zip})
testmesh_embed(env_core describe_zip ${describe_zip})
add_dependencies(env_core describe_zip)

# The edge: interpreters, builds in their jails, and the store of what was built.
testmesh_room(env SOURCES env.c env_store.c env_disk.c env_same.c env_renew.c build.c build_activity.c build_command.c build_egress.c build_sift.c build_step.c build_tools.c build_watch.c python.c python_installed.c probe.c helper.c
    pyc.c lend.c size.c packages.c parcel.c env_peers.c env_restrictions.c env_check.c index_check.c USES env_core cache egress intake jail languages PkgConfig::CURL)
testmesh_embed(env pyc_py pyc.py)
testmesh_embed(env plugins_py plugins.py)
testmesh_embed(env pip_hook_py pip_hook.py)
testmesh_embed(env sift_py sift.py)
testmesh_embed(env fit_py fit.py)
testmesh_embed(env dated_py dated.py)
testmesh_embed(env prefer_py prefer.py)
testmesh_embed(env mirror_py mirror.py)
testmesh_embed(env compare_py compare.py)
testmesh_embed(env record_py ${PROJECT_SOURCE_DIR}/python/testmesh/plugin/mirror/record.py) # one digest on both sides
testmesh_embed(env venv_pkg_resources_py venv_pkg_resources.py)
