/* Whatever describe.py's process answers is read or refused; its paths stay in the project, and a
 * URL comes to an installer only where URLs are allowed. */
#include "proto/base/mem.h"
#include "runner/env/list_policy.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_list(const struct describe_list *list, bool is_open)
{
    const struct env_settings settings = {.index = (char[]){"PIP_INDEX_URL=https://x.example/s\n"}};
    const struct opt_list allowed = {(char *[]){(char[]){"https://x.example/t"}}, 1};
    const struct list_policy policy = {
        .settings = &settings, .allowed_indexes = is_open ? &allowed : NULL, .needs_all = !is_open};
    owned_list_texts texts = {0};
    struct err err = ERR_INIT;
    int rc = list_policy_apply(&policy, list, &texts, &err);
    assert(rc == 0 || (err.code == rc && err.reason != NULL && err.text[0] != '\0'));
    bool has_offer = false;
    for (size_t i = 0; i < list->row_count; i++)
        has_offer |= list->rows[i].kind == DESCRIBE_ROW_OFFER;
    assert(rc != 0 || is_open || has_offer || list->has_torch_builds ||
           strcmp(buf_str(&texts.requirements), list->requirements) == 0);
    owned_buf urls = BUF_INIT;
    owned_buf rest = BUF_INIT;
    indexes_split(&allowed, buf_str(&texts.requirements), &urls, &rest);
    assert(strpbrk(buf_str(&urls), " \"\\@%?#") == NULL && strstr(buf_str(&urls), "/.") == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_describe found = DESCRIBE_INIT;
    struct err err = ERR_INIT;
    if (describe_decode(&found, (const char *)data, size, &err) != 0) {
        assert(err.text[0] != '\0');
        return 0;
    }
    for (size_t i = 0; i < found.candidate_count; i++)
        assert(found.candidates[i][0] != '/' && strncmp(found.candidates[i], "../", 3) != 0 &&
               strstr(found.candidates[i], "/../") == NULL);
    check_list(&found.lists[LIST_BASIC], false);
    check_list(&found.lists[LIST_BASIC], true);
    check_list(&found.build, false);
    if (found.question.key != NULL) {
        assert(found.question.json != NULL && strpbrk(found.question.key, " \n") == NULL);
        check_list(&found.question.packages, false);
    }
    if (found.lists[LIST_FULL].requirements != NULL)
        check_list(&found.lists[LIST_FULL], true);
    return 0;
}
