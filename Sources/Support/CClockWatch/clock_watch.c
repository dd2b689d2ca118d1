// Counts each thread's calls of clock_gettime, through which Date, ContinuousClock, DispatchTime and
// Task.sleep all learn the time. A definition in the program takes precedence over the C library's.
#define _GNU_SOURCE
#include "clock_watch.h"

#include <dlfcn.h>
#include <stdatomic.h>
#include <time.h>

typedef int read_clock(clockid_t, struct timespec *);

static __thread unsigned long reads;

unsigned long martlet_clock_reads(void) { return reads; }

int clock_gettime(clockid_t clock, struct timespec *time) {
    static read_clock *_Atomic hidden;
    if (!hidden) hidden = (read_clock *)dlsym(RTLD_NEXT, "clock_gettime");
    reads++;
    return hidden(clock, time);
}
