/* Any bytes as Gradescope's list of submitters: every fact is a short text that can be shown. */
#include "proto/base/mem.h"
#include "proto/base/utf8.h"
#include "runner/intake/layout/submitters.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

static void check_text(const char *text)
{
    size_t len = strlen(text);
    assert(len > 0 && len <= STUDENT_FACT_MAX && utf8_is_valid(text, len));
    for (size_t i = 0; i < len; i++)
        assert((unsigned char)text[i] >= ' ' && text[i] != 0x7f);
}

static void check(void *arg, const char *folder, const struct student_facts *student)
{
    (void)arg;
    (void)folder;
    check_text(student->name);
    if (student->id)
        check_text(student->id);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    owned_mem char *text = mem_strndup(len > 0 ? (const char *)data : "", len);
    submitters_read(text, check, NULL);
    return 0;
}
