/* grade: rounds and formats marks, so that the client and all exports show the same number.
 *
 * A mark is stored as an integer, multiplied by 100,000 (`_e5`). It may exceed its scale, the
 * maximum mark. It is shown with two decimals, rounded half up; hundredths() in web/text.js does
 * the same. */
#ifndef BASE_GRADE_H
#define BASE_GRADE_H

#include "proto/base/buf.h"

#include <stdint.h>

#define GRADE_OUT_OF_MAX 100000000 /* hundredths */

/* Converts a mark out of `scale` (above 0) to hundredths of a mark out of `out_of_hundredths`
 * (at most GRADE_OUT_OF_MAX). */
uint64_t grade_convert(uint32_t mark_e5, uint32_t scale, uint32_t out_of_hundredths);

/* Returns a mark in hundredths, on its own scale. */
uint64_t grade_round(uint32_t mark_e5);

/* Converts a mark from JSON, which has five decimals, to its `_e5` integer. A value out of range is
 * clamped, and NaN gives 0. */
uint32_t grade_from_real(double mark);

/* Appends "13.13" for 1313, with `point` before the decimals. */
void grade_put(uint64_t hundredths, char point, struct buf *to);

/* As grade_put() with a full stop, without trailing zeros: "20", "17.5", "13.13". */
void grade_put_short(uint64_t hundredths, struct buf *to);

#endif
