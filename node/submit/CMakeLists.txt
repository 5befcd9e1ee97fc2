# Pure: what a submission says, and the machine that takes it to the mesh.
testmesh_room(submit_core
    SOURCES client.c comparison.c form.c git_request.c input.c repositories.c rerun_delta.c rerun_kept.c
            rerun_match.c rerun_request.c series.c stages_repeat.c stages_series.c
            stages_accept.c stages_check.c stages_inherit.c stages_rerun.c stages_survey.c stages_unpack.c stress_request.c submit.c
            submit_grading.c submit_options.c submit_paths.c submit_request.c submit_run.c unpack_queue.c
    USES access_core asked_core env_core marks_core store_core job_core git_core search_core languages intake)

testmesh_room(submit
    SOURCES admit.c order.c receiver.c response.c stress_bundle.c submit_job.c submitter.c survey.c upload.c
    USES submit_core report git)
