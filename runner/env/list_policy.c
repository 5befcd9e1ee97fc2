/* Decides whether each special line ("row") of a project's requirements, such as an index option or
 * a git URL, is used, left out with a note, or refused. */
#include "runner/env/list_policy.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <string.h>
#include <strings.h>

/* Host and path of a URL, without its user part and the last slash. */
static const char *find_host_and_path(const char *url, size_t *len)
{
    const char *scheme = strstr(url, "://");
    const char *start = scheme != NULL ? scheme + 3 : url;
    *len = strcspn(start, " \t\n");
    size_t host = strcspn(start, "/ \t\n");
    const char *user = memrchr(start, '@', host < *len ? host : *len);
    if (user != NULL) {
        *len -= (size_t)(user + 1 - start);
        start = user + 1;
    }
    while (*len > 0 && start[*len - 1] == '/')
        (*len)--;
    return start;
}

static bool is_same_index(const char *a, const char *b)
{
    size_t a_len;
    size_t b_len;
    const char *left = find_host_and_path(a, &a_len);
    const char *right = find_host_and_path(b, &b_len);
    return a_len == b_len && strncasecmp(left, right, a_len) == 0;
}

/* Whether the URL is PyPI or a well-known mirror of it. */
static bool is_public(const char *url)
{
    static const char *const urls[] = {
        INDEXES_PUBLIC,
        "https://pypi.python.org/simple",
        "https://pypi.python.org/pypi",
        "https://pypi.tuna.tsinghua.edu.cn/simple",
        "https://mirrors.tuna.tsinghua.edu.cn/pypi/web/simple",
        "https://mirrors.aliyun.com/pypi/simple",
        "https://mirrors.cloud.tencent.com/pypi/simple",
        "https://pypi.mirrors.ustc.edu.cn/simple",
        "https://mirrors.ustc.edu.cn/pypi/simple",
        "https://mirrors.ustc.edu.cn/pypi/web/simple",
        "https://repo.huaweicloud.com/repository/pypi/simple",
        "https://mirrors.huaweicloud.com/repository/pypi/simple",
        "https://pypi.douban.com/simple",
    };
    for (size_t i = 0; i < countof(urls); i++)
        if (is_same_index(url, urls[i]))
            return true;
    return false;
}

/* Whether the node already installs from this index. settings->index has lines such as
 * "PIP_INDEX_URL=…"; without that one, the node uses PyPI. */
static bool is_configured(const struct env_settings *settings, const char *url)
{
    bool has_index = false;
    for (const char *at = settings->index; *at != '\0'; at += strcspn(at, "\n") + 1) {
        const char *value = str_starts_with(at, "PIP_") ? at + strcspn(at, "=") + 1 : at;
        if (str_starts_with(at, "PIP_FIND_LINKS") || str_starts_with(at, "PIP_NO_INDEX"))
            continue;
        has_index = has_index || str_starts_with(at, "PIP_INDEX_URL");
        owned_mem char *urls = mem_strndup(value, strcspn(value, "\n"));
        for (char *rest = urls; rest != NULL;)
            if (is_same_index(strsep(&rest, " \t"), url))
                return true;
    }
    return !has_index && !settings->no_index && is_public(url);
}

static int refuse_row(const struct describe_row *row, struct list_texts *out, struct err *err)
{
    out->lacks_source =
        row->kind == DESCRIBE_ROW_INDEX || strcmp(row->reason, "requirement-source") == 0;
    return err_refuse(err, ERR_UNPROCESSABLE, row->reason, "%.150s: %s", row->place, row->words);
}

/* Returns whether this index, or an equivalent one, can be used. For an additional index that the
 * operator allows, appends an "--index" line. */
static bool use_index(const struct list_policy *self, const char *url, struct list_texts *out)
{
    if (is_public(url))
        return true;
    if (!is_configured(self->settings, url)) {
        if (!indexes_allow(self->allowed_indexes, url))
            return false;
        buf_printf(&out->requirements, INDEXES_LINE "%s\n", url);
    }
    out->has_torch_index |= strstr(url, "torch") != NULL; /* or a mirror of it */
    return true;
}

/* Handles an index from a tool's settings, given as "URL" or "URL REQUIREMENT". Returns false if
 * there is a requirement and its index cannot be used. */
static bool apply_offer(const struct list_policy *self, const struct describe_row *row,
                        bool checks_hashes, struct list_texts *out)
{
    const char *space = strchr(row->value, ' ');
    owned_mem char *url = mem_strndup(row->value, strcspn(row->value, " "));
    bool is_usable = use_index(self, url, out);
    if (is_usable && space != NULL)
        buf_printf(&out->requirements, "%s\n", space + 1);
    if (!is_usable && space == NULL)
        buf_printf(&out->notes, "%s: %s\n", row->place, row->words);
    if (!is_usable && checks_hashes && row->hashes != NULL && *row->hashes != '\0') {
        buf_puts(&out->constraints, row->hashes);
        out->lacks_source = true;
    }
    return is_usable || space == NULL;
}

static int apply_row(const struct list_policy *self, const struct describe_list *list,
                     const struct describe_row *row, struct list_texts *out, struct err *err)
{
    switch (row->kind) {
    case DESCRIBE_ROW_INDEX:
        if (!use_index(self, row->value, out))
            return refuse_row(row, out, err);
        if (is_public(row->value) && !is_configured(self->settings, row->value))
            buf_printf(&out->notes, "%s: the public index is left out: this node has its own\n",
                       row->place);
        return 0;
    case DESCRIBE_ROW_OFFER:
        if (apply_offer(self, row, self->needs_all || list->checks_hashes, out))
            return 0;
        break;
    case DESCRIBE_ROW_SPARE:
        if (indexes_allow(self->allowed_indexes, row->value) && use_index(self, row->value, out))
            return 0;
        break;
    case DESCRIBE_ROW_URL:
    case DESCRIBE_ROW_SOURCE:
    case DESCRIBE_ROW_SYNTAX:
        break;
    case DESCRIBE_ROW_WRONG:
        return refuse_row(row, out, err);
    }
    if (self->needs_all)
        return refuse_row(row, out, err);
    buf_printf(&out->changes, "%s: left out: %s\n", row->place, row->words);
    array_append(out->dropped, out->dropped_count, out->dropped_capacity, row);
    return 0;
}

/* Returns the label in a line such as "torch==2.5.1+cpu", or NULL. */
static const char *find_torch_build(const char *line)
{
    static const char *const labels[] = {"+cpu", "+cu1", "+cu9", "+rocm", "+xpu"};
    const char *plus = line + strcspn(line, "+ ");
    for (size_t i = 0; i < countof(labels); i++)
        if (str_starts_with(plus, labels[i]))
            return plus;
    return NULL;
}

/* The public index has the same releases without a label, and with other hashes. */
static void drop_torch_builds(struct buf *lines, struct buf *notes)
{
    owned_mem char *text = mem_strdup(buf_str(lines));
    buf_clear(lines);
    for (char *rest = text; rest != NULL && *rest != '\0';) {
        char *line = strsep(&rest, "\n"), *hashes = strstr(line, " --hash=");
        const char *label = find_torch_build(line);
        if (label == NULL) {
            buf_printf(lines, "%s\n", line);
            continue;
        }
        if (hashes != NULL)
            *hashes = '\0';
        int len = (int)(label - line), label_len = (int)strcspn(label, ", ");
        buf_printf(lines, "%.*s%s\n", len, line, label + label_len);
        owned_mem char *note =
            mem_printf("%.*s is taken without %.*s, because PyTorch's index is not used\n", len,
                       line, label_len, label);
        if (strstr(buf_str(notes), note) == NULL)
            buf_puts(notes, note);
    }
}

void list_texts_fini(struct list_texts *self)
{
    buf_fini(&self->requirements);
    buf_fini(&self->constraints);
    buf_fini(&self->notes);
    buf_fini(&self->changes);
    free(self->dropped);
}

int list_policy_apply(const struct list_policy *self, const struct describe_list *list,
                      struct list_texts *out, struct err *err)
{
    buf_puts(&out->requirements, list->requirements);
    buf_puts(&out->constraints, list->constraints != NULL ? list->constraints : "");
    for (size_t i = 0; i < list->row_count; i++) {
        if (apply_row(self, list, &list->rows[i], out, err) != 0)
            return (int)err->code;
    }
    if (list->has_torch_builds && !out->has_torch_index &&
        strstr(self->settings->index, "torch") == NULL) {
        drop_torch_builds(&out->requirements, &out->changes);
        drop_torch_builds(&out->constraints, &out->changes);
    }
    return 0;
}
