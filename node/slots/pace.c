/* Computes how many test modules may run at a time (slots), as the smaller of a limit by CPU and a
 * limit by memory, normally between `least` and `most`. The CPU limit rises at once when cores are
 * idle, and falls gradually under overload. `held` is the modules' demand for CPU, in thousandths
 * of a core. */
#include "node/slots/pace.h"

#define WARM_UP_MS        1000
#define WARM_UP_JOB_BYTES (UINT64_C(768) << 20)
#define MIN_JOB_BYTES     (UINT64_C(64) << 20)

static unsigned at_least(unsigned a, unsigned b) { return a > b ? a : b; }

static unsigned at_most(unsigned a, unsigned b) { return a < b ? a : b; }

/* A rise counts at once and a fall only gradually, because even a busy suite has idle gaps. */
static unsigned smooth_load(unsigned before, unsigned now)
{
    return now > before ? now : (before + now) / 2;
}

static unsigned count_slots_by_cpu(struct pace *self, const struct pace_sample *sample)
{
    unsigned capacity = self->cores * PACE_CORE;
    self->held = smooth_load(self->held, sample->held);
    if (self->held + PACE_CORE / 2 <= capacity) {
        self->overloaded_ms = 0;
        return sample->busy + (capacity - self->held + PACE_CORE / 2) / PACE_CORE;
    }
    self->overloaded_ms = self->held <= capacity ? 0 : self->overloaded_ms + sample->elapsed_ms;
    unsigned now = at_most(self->slots, at_least(sample->busy, self->least));
    if (self->overloaded_ms < PACE_BACK_MS || now <= self->least)
        return now;
    self->overloaded_ms = 0;
    return now - (now - self->least + 3) / 4;
}

/* Estimates a module's memory as that of the largest in the last seconds, since similar modules
 * will grow to that size. During the warm-up nothing is known yet, so the estimate is generous. */
static uint64_t estimate_job_bytes(struct pace *self, const struct pace_sample *sample)
{
    uint64_t min_bytes = self->busy_ms < WARM_UP_MS ? WARM_UP_JOB_BYTES : MIN_JOB_BYTES;
    self->job_bytes -= self->job_bytes / 100;
    if (sample->job_bytes > self->job_bytes)
        self->job_bytes = sample->job_bytes;
    return self->job_bytes > min_bytes ? self->job_bytes : min_bytes;
}

/* Returns the number of modules that leave a quarter of the memory free when each has grown to the
 * estimate. */
static unsigned count_slots_by_memory(struct pace *self, const struct pace_sample *sample)
{
    uint64_t bytes_per_job = estimate_job_bytes(self, sample);
    uint64_t reserve = sample->memory_bytes / 4;
    if (self->busy_ms == 0 || sample->free_bytes > self->peak_free_bytes)
        self->peak_free_bytes = sample->free_bytes;
    self->busy_ms += sample->elapsed_ms;
    self->fitting = 0;
    if (sample->free_bytes < reserve / 4)
        return sample->busy > 1 ? sample->busy - 1 : 1;
    uint64_t usable_bytes =
        /* Starts from the memory that is free now, since other programs may have taken some. */
        sample->free_bytes + sample->busy * bytes_per_job;
    usable_bytes = usable_bytes < self->peak_free_bytes ? usable_bytes : self->peak_free_bytes;
    uint64_t fit = usable_bytes > reserve ? (usable_bytes - reserve) / bytes_per_job : 0;
    self->fitting = fit < UINT16_MAX ? (unsigned)fit : UINT16_MAX;
    return at_least(self->least, at_most(self->fitting, self->most));
}

unsigned pace_step(struct pace *self, const struct pace_sample *sample)
{
    unsigned wanted = at_least(self->least, count_slots_by_cpu(self, sample));
    self->slots = at_most(at_most(wanted, self->most), count_slots_by_memory(self, sample));
    return self->slots;
}

void pace_reset(struct pace *self)
{
    *self = (struct pace){
        .least = self->least, .most = self->most, .cores = self->cores, .slots = self->least};
}
