"""A wall clock that a test can set for one program."""

from cluster import run

# Moves CLOCK_REALTIME by as many seconds as the file CLOCK_FILE says.
SHIM = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
static long moved(void) {
    if (FIXED_SECONDS) return FIXED_SECONDS;
    char text[32] = {0};
    const char *path = getenv("CLOCK_FILE");
    int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (file < 0) return 0;
    ssize_t count = read(file, text, sizeof text - 1);
    close(file);
    return count > 0 ? atol(text) : 0;
}
int clock_gettime(clockid_t clock, struct timespec *time) {
    static int (*_Atomic real)(clockid_t, struct timespec *);
    if (!real) real = dlsym(RTLD_NEXT, "clock_gettime");
    int result = real(clock, time);
    if (clock == CLOCK_REALTIME) time->tv_sec += moved();
    return result;
}
int gettimeofday(struct timeval *restrict time, void *restrict zone) {
    static int (*_Atomic real)(struct timeval *, void *);
    if (!real) real = dlsym(RTLD_NEXT, "gettimeofday");
    int result = real(time, zone);
    time->tv_sec += moved();
    return result;
}
time_t time(time_t *out) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (out) *out = now.tv_sec;
    return now.tv_sec;
}
// The kernel compares this deadline with the true time.
int sem_timedwait(sem_t *restrict semaphore, const struct timespec *restrict end) {
    struct timespec true_end = {end->tv_sec - moved(), end->tv_nsec};
    return sem_clockwait(semaphore, CLOCK_REALTIME, &true_end);
}
"""


def clock_library(folder, fixed_seconds=0):
    """Builds the library in that folder, and returns its path for LD_PRELOAD. With
    `fixed_seconds` it reads no file, and so adds no system call to a program that is measured."""
    path = f"{folder}/shim.so"
    run(["cc", "-shared", "-fPIC", f"-DFIXED_SECONDS={fixed_seconds}", "-o", path, "-x", "c", "-",
         "-ldl"], input=SHIM)
    return path
