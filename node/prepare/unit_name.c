/* Names a project's cache folder by a hash of all that determines its unpacked files: the project
 * (`tree`), the instructor's tests (`overlay`), and the settings that say how the two are
 * combined. The strings below only serve to make the hashes differ. */
#include "node/prepare/unit_name.h"

#include "runner/intake/given/ini_files.h"

#include <string.h>

static void add_text(struct hash_state *state, const char *text)
{
    hash_update(state, text, strlen(text));
}

static void add_grading(struct hash_state *state, const struct doc_grading *grading)
{
    if (grading->module_count > 0) {
        add_text(state, "given");
        add_text(state, grading->keeps_own ? "keeps" : "swaps");
    }
    if (grading->placement)
        add_text(state, grading->placement);
    if (grading->module_count > 0) /* Change this text if the files are combined in another way. */
        add_text(state, "real runners 2scriptscopiesreplaced lists");
}

struct hash unit_name(const struct hash *tree, const struct hash *overlay,
                      const struct doc_grading *grading)
{
    struct hash_state state;
    struct hash unit;
    hash_init(&state);
    add_text(&state, INI_FILES_FORMAT);
    hash_update(&state, tree->bytes, HASH_BYTES);
    if (overlay)
        hash_update(&state, overlay->bytes, HASH_BYTES);
    if (overlay && grading)
        add_grading(&state, grading);
    hash_final(&state, &unit);
    return unit;
}
