"""testmesh_harness: the Python side of a job, which runs in the project's sandbox and interpreter (3.8 or later).

A project may have a module of any name, so this package is never in sys.modules: loader.py serves its imports. Modules
that most jobs need are imported before the fork, and rare ones inside functions. Once the project is on sys.path, an
import of a standard module may find a file of the project.

    start          loader, server, warm, fresh, archives, plain (without a sandbox)
    a job          payload, records, installed
    pytest         plugin, together, sharing, slices, chosen, neighbours, imports, ending
    speed          compiler, caches, excerpt, plugin_scan, prebuilt_config, rewritten, preload, preloaded, leading
    causes         cause, advice, interpreter, mismatch, missing, syntax, unchecked
    instructor     given, complete_run, source, hidden, late, own_plugins, seeds, standard_names, tampering, titles
    other graders  formats, grades
    mirror mode    selection, handback, observer, signs, withheld, journal, worker, reporter, import_path,
                   libraries, locales
    preparation    installer, commands, services
    programs       script, build, rounds, run_main

The build adds the files that are shared with runner/describe, runner/formats and the plugin (SHARED in loader.py).
"""
