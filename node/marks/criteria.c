#include "node/marks/criteria.h"

#include "node/marks/plain.h"
#include "node/marks/review.h"
#include "proto/base/clock.h"
#include "proto/base/credit.h"
#include "proto/base/grade.h"
#include "proto/base/mem.h"
#include "proto/base/people.h"
#include "proto/base/str.h"

#include <stdio.h>
#include <string.h>

#define FACT_CRITERIA "criteria"
#define TESTS         "tests"
#define DIGITS        "0123456789"
#define E5            100000

uint64_t criterion_id(const char *name)
{
    owned_mem char *folded = people_fold(name);
    return hash_u64(folded, strlen(folded));
}

const struct criterion *criteria_named(const struct criteria *self, const char *name)
{
    uint64_t id = criterion_id(name);
    for (size_t i = 0; i < self->count; i++)
        if (self->items[i].id == id)
            return &self->items[i];
    return NULL;
}

/* ---- numbers --------------------------------------------------------------------------------- */

/* Returns a negative number for any other text. */
static double parse_decimal(const char *text)
{
    text += strspn(text, " ");
    size_t whole = strspn(text, DIGITS);
    bool has_point = text[whole] == '.' || text[whole] == ',';
    size_t decimals = has_point ? strspn(text + whole + 1, DIGITS) : 0;
    const char *end = text + whole + has_point + decimals;
    if (whole + decimals == 0 || end[strspn(end, " ")] != '\0')
        return -1;
    owned_mem char *number = mem_strdup(text);
    if (has_point)
        number[whole] = '.';
    return strtod(number, NULL);
}

bool criteria_read_number(const json_t *value, uint32_t max_e5, uint32_t *out_e5)
{
    double number = json_is_number(value)   ? json_number_value(value)
                    : json_is_string(value) ? parse_decimal(json_string_value(value))
                                            : -1;
    *out_e5 = grade_from_real(number);
    return number >= 0 && *out_e5 <= max_e5;
}

void criteria_put_number(uint64_t points_e5, struct buf *to)
{
    struct json_out number;
    json_out_init(&number, to);
    json_out_real(&number, (double)points_e5 / E5, 5);
}

int64_t criteria_weigh(struct criteria_weight weight, int64_t amount)
{
    return weight.all_e5 > 0
               ? (int64_t)((credit_wide)amount * weight.tests_e5 / (credit_wide)weight.all_e5)
               : amount;
}

/* ---- parsing --------------------------------------------------------------------------------- */

#define refuse(err, ...) err_refuse(err, ERR_UNPROCESSABLE, "bad-criteria", __VA_ARGS__)

/* A name must survive a command line's NAME=POINTS, and be the only such title in a table. */
static int check_name(const char *name, struct err *err)
{
    static const char *const titles[] = {"project", "student", "name", "attempt", "mark"};
    size_t len = strlen(name);
    owned_mem char *plain = plain_text(name);
    owned_mem char *folded = people_fold(name);
    if (len == 0 || len > CRITERION_NAME_MAX || strpbrk(name, "=\t\n") ||
        strcmp(plain, name) != 0 || name[0] == ' ' || name[len - 1] == ' ')
        return refuse(err,
                      "the name of a criterion must be one line of 1 to %d bytes, without \"=\" "
                      "and without spaces at its ends",
                      CRITERION_NAME_MAX);
    bool is_title = str_ends_with(folded, CRITERION_COMMENT);
    for (size_t i = 0; i < countof(titles); i++)
        is_title |= strcmp(folded, titles[i]) == 0;
    return is_title ? refuse(err,
                             "\"%s\" cannot name a criterion, because the table of points uses "
                             "that title for another column",
                             name)
                    : 0;
}

static int add_criterion(struct criteria *self, const json_t *item, struct err *err)
{
    const char *name = json_in_str(item, "name", "");
    if (check_name(name, err))
        return ERR_UNPROCESSABLE;
    if (criteria_named(self, name))
        return refuse(err, "the criterion \"%s\" is named twice", name);
    struct criterion *added = &self->items[self->count];
    added->id = criterion_id(name);
    bool is_tests = added->id == criterion_id(TESTS);
    snprintf(added->name, sizeof added->name, "%s", is_tests ? TESTS : name);
    if (!criteria_read_number(json_object_get(item, "max"), CRITERION_MAX_POINTS * E5,
                              &added->max_e5) ||
        (added->max_e5 == 0 && !is_tests))
        return refuse(err, "the maximum of \"%s\" must be a number above 0, and at most %d", name,
                      CRITERION_MAX_POINTS);
    if (is_tests) {
        self->tests = self->count;
        self->weight.tests_e5 = added->max_e5;
    }
    self->weight.all_e5 += added->max_e5;
    self->count++;
    return 0;
}

int criteria_read(struct criteria *out, const json_t *request, struct err *err)
{
    const json_t *items = json_object_get(request, "criteria");
    *out = (struct criteria){0};
    if (!json_is_array(items) || json_array_size(items) > CRITERIA_MAX)
        return refuse(err, "criteria must be a list of at most %d criteria", CRITERIA_MAX);
    for (size_t i = 0; i < json_array_size(items); i++)
        if (add_criterion(out, json_array_get(items, i), err))
            return ERR_UNPROCESSABLE;
    if (!criteria_named(out, TESTS))
        return refuse(err, "the criteria must include the points of the tests, such as tests=10");
    return out->weight.all_e5 > 0 ? 0 : refuse(err, "the criteria must have points");
}

/* ---- storing and writing --------------------------------------------------------------------- */

bool criteria_find(struct criteria *out, const struct doc *review)
{
    uint64_t at_ms;
    owned_json *value = review_read_fact(review, FACT_CRITERIA, &at_ms);
    if (!value || criteria_read(out, value, NULL)) {
        *out = (struct criteria){0};
        return false;
    }
    out->at_ms = at_ms;
    snprintf(out->by, sizeof out->by, "%s", json_in_str(value, "by", ""));
    return true;
}

int criteria_require(const struct criteria *self, struct err *err)
{
    return self && self->count > 0 ? 0
                                   : err_refuse(err, ERR_CONFLICT, "no-criteria",
                                                "points need criteria, and none are set");
}

void criteria_store(const struct criteria *self, const struct doc *review, const char *by,
                    uint64_t now_ms, struct review_change *out)
{
    owned_buf value = BUF_INIT;
    if (self->count > 0) {
        struct json_out json;
        json_out_init(&json, &value);
        json_out_open_object(&json);
        criteria_put(self, false, &json);
        json_out_key_str(&json, "by", by);
        json_out_close_object(&json);
    }
    review_add_fact(review, FACT_CRITERIA, buf_str(&value), now_ms, out);
}

void criteria_put(const struct criteria *self, bool has_author, struct json_out *out)
{
    char when[CLOCK_TEXT];
    json_out_key_array(out, "criteria");
    for (size_t i = 0; i < self->count; i++) {
        json_out_open_object(out);
        json_out_key_str(out, "name", self->items[i].name);
        json_out_key_real(out, "max", (double)self->items[i].max_e5 / E5, 5);
        json_out_close_object(out);
    }
    json_out_close_array(out);
    if (!has_author)
        return;
    json_out_key_object(out, "criteria_changed");
    json_out_key_str(out, "by", self->by[0] ? self->by : NULL);
    json_out_key_str(out, "at", clock_format(self->at_ms, when));
    json_out_close_object(out);
}
