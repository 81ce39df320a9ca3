// Times on the monotonic clock, in milliseconds: timers and token buckets.
#ifndef TOM_CLOCK_H
#define TOM_CLOCK_H

#include "bytes.h"

#define TOM_NEVER UINT64_MAX
#define TOM_SECOND UINT64_C(1000)
#define TOM_MINUTE (60 * TOM_SECOND)
#define TOM_HOUR (60 * TOM_MINUTE)
#define TOM_LIFE (24 * TOM_HOUR)

// Every timer is tested here, so one that is not yet due cannot be missing from `wake` (DRV-4).
static inline bool tom_timer(uint64_t *wake, uint64_t now, uint64_t at) {
    if (at > now)
        *wake = TOM_MIN(*wake, at);
    return at <= now;
}

// Takes a token from a bucket that gains one each `interval`. A bucket is the time at which it is full again.
static inline bool tom_spend(uint64_t *bucket, uint64_t now, uint64_t interval, uint64_t burst) {
    uint64_t full_at = TOM_MAX(*bucket, now) + interval;
    if (full_at > now + burst * interval)
        return false;
    *bucket = full_at;
    return true;
}

#endif
