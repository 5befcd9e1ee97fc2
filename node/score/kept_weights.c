/* Freezes the number of tests of each test function for a rerun, so that added projects change no
 * weights. */
#include "node/score/kept_weights.h"

#include "node/score/weights.h"
#include "proto/base/mem.h"

const struct doc_grading *kept_weights_init(struct kept_weights *self, const struct doc *earlier,
                                            bool keeps_results)
{
    const struct doc_grading *grading = earlier->req->grading;
    *self = (struct kept_weights){0};
    if (!grading)
        return NULL;
    self->grading = *grading;
    /* Weights are kept only if the empty project is the sole control run. A model solution decides
     * the weights alone, and the oldest evaluations, which have no control runs, keep none. */
    if (grading->control_count != DOC_CONTROL_EMPTY + 1)
        return &self->grading;
    self->grading.weight_count = 0;
    if (!keeps_results)
        return &self->grading;
    owned_summary summary;
    owned_weights weights;
    summary_init(&summary, earlier, NULL);
    weights_init(&weights, &summary);
    self->grading.weights = self->weights =
        mem_new_array(weights.function_count + 1, sizeof *self->weights);
    for (size_t i = 0; i < weights.function_count && i < DOC_WEIGHTS_MAX; i++) {
        const struct weights_function *function = &weights.functions[i];
        if (function->collected > 0)
            self->weights[self->grading.weight_count++] =
                (struct doc_weight){function->module, function->id, function->collected};
    }
    return &self->grading;
}

void kept_weights_fini(struct kept_weights *self) { free(self->weights); }
