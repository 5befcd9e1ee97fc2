/* The words of a failure from any bytes: what is found lies within them. */
#include "node/marks/explain.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    /* Up to a zero byte the message, behind it the traceback. */
    owned_mem char *text = mem_strndup((const char *)data, size);
    size_t first = strlen(text);
    owned_mem char *more = first < size
                               ? mem_strndup((const char *)data + first + 1, size - first - 1)
                               : mem_strdup("");
    struct explanation out;
    explain(text, more, "t.py", NULL, &out);
    const struct text_span all[] = {out.place, out.line, out.check, out.expected, out.got};
    for (size_t i = 0; i < countof(all); i++) {
        const char *in = i < 3 ? more : text;
        assert(!all[i].at || (all[i].at >= in && all[i].at + all[i].len <= in + strlen(in)));
    }
    assert(!out.expected.at == !out.got.at);
    struct explain_place place;
    if (explain_place(more, "t.py", NULL, &place))
        assert(place.path.at >= more && place.path.at + place.path.len <= more + strlen(more));
    return 0;
}
