# git_core: which repositories are fetched, and what a git server may say, without I/O. git: the child
# that fetches one, and the edge that starts it.
testmesh_room(git_core
    SOURCES address.c answer.c hosts.c names.c page.c pkt.c refs.c reason.c status_text.c token.c treename.c
            url.c attributes.c refusal.c
    USES intake_core)
testmesh_room(git
    SOURCES transport.c client.c objects.c export.c request.c progress.c locked.c helper_fetch.c fetch.c
            helper_status.c status.c way.c
    USES git_core intake egress jail PkgConfig::CURL PkgConfig::GIT2)
if(GIT2_BOUNDS_OBJECTS)
    target_compile_definitions(git PRIVATE GIT2_BOUNDS_OBJECTS)
endif()
