/* exposition: writes the response of GET /metrics in the Prometheus text format 0.0.4
 * (prometheus.io/docs/instrumenting/exposition_formats). It does no I/O.
 *
 *     exposition_family(&out, EXPOSITION_COUNTER, "testmesh_modules_total", "Modules that …");
 *     exposition_uint(&out, EXPOSITION_LABEL("outcome", "passed"), 7);
 *
 * Begin each family once, and write all its samples before the next family. The names of metrics
 * and labels come from our source code, so an invalid name fails an assertion. */
#ifndef NODE_METRICS_EXPOSITION_H
#define NODE_METRICS_EXPOSITION_H

#include "proto/base/buf.h"
#include "proto/base/histogram.h"

#define EXPOSITION_TYPE   "text/plain; version=0.0.4; charset=utf-8"
#define EXPOSITION_LABELS 4

enum exposition_kind { EXPOSITION_COUNTER, EXPOSITION_GAUGE, EXPOSITION_HISTOGRAM };

struct exposition {
    struct buf *to; /* borrowed */
    const char *family;
    enum exposition_kind kind;
};

/* The labels of a sample, up to the first pair without a name. Names must be identifiers, and
 * values may be any text. */
struct exposition_labels {
    struct {
        const char *name;
        const char *value;
    } pairs[EXPOSITION_LABELS];
};

#define EXPOSITION_NONE                 ((const struct exposition_labels *)0)
#define EXPOSITION_LABEL(name_, value_) (&(const struct exposition_labels){{{(name_), (value_)}}})

void exposition_init(struct exposition *self, struct buf *to);

/* Begins a family by writing its HELP and TYPE lines. A counter's name must end in _total. Borrows
 * `name` until the next family begins. `help` is one sentence. */
void exposition_family(struct exposition *self, enum exposition_kind kind, const char *name,
                       const char *help);

/* Write one sample of the current counter or gauge. `labels` may be EXPOSITION_NONE. */
void exposition_uint(struct exposition *self, const struct exposition_labels *labels,
                     uint64_t value);
void exposition_real(struct exposition *self, const struct exposition_labels *labels, double value);

/* Writes a duration as a sample in seconds, without rounding errors. */
void exposition_ms(struct exposition *self, const struct exposition_labels *labels, uint64_t ms);

/* Writes the cumulative buckets of a histogram, then its sum and count. Each bucket gets the label
 * `le` in addition to `labels`. */
void exposition_histogram(struct exposition *self, const struct exposition_labels *labels,
                          const struct histogram *histogram);

/* Write a whole family that has one sample and no labels. */
void exposition_counter(struct exposition *self, const char *name, const char *help,
                        uint64_t value);
void exposition_gauge(struct exposition *self, const char *name, const char *help, double value);

#endif
