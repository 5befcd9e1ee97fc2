# base: the values that every layer speaks. No knowledge of the product, no I/O but log and clock.
testmesh_room(base
    SOURCES base/err.c base/mem.c base/message.c base/byid.c base/buf.c base/hash.c base/id.c base/rand.c base/json.c base/json_diagnose.c base/utf8.c base/wipe.c base/periods.c base/saved.c base/ini.c base/tokens.c
            base/outcome.c base/log.c base/clock.c base/file.c base/path.c base/cursor.c base/histogram.c base/student_facts.c base/grade.c base/shell.c base/folders.c base/pytest_files.c
            base/setting.c base/people.c base/scopes.c base/str.c base/token_line.c base/date.c base/percent.c
            base/log_queue.c base/new_folder.c base/opt.c base/opt_row.c base/opt_value.c base/opt_text.c base/opt_shells.c base/opt_manual.c
    USES PkgConfig::SODIUM PkgConfig::JANSSON PkgConfig::UTF8PROC Threads::Threads)
add_subdirectory(wire)
