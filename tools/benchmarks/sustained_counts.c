// Counts a program's heap allocations, and the bytes that it copies with memcpy and memmove, when
// it is preloaded. Copies that the compiler has inlined and those of the kernel are not seen.
//
// The counts are in a memory file named "martlet-counts", which sustained_counts.py reads through
// /proc while the program runs. Each thread has a cache line of its own, so counting needs no lock.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum { threads_max = 1 << 16 };

struct counts {
    _Alignas(64) uint64_t allocations;
    uint64_t copied_bytes;
};

static struct counts *all;
static atomic_size_t threads;
static __thread struct counts *own __attribute__((tls_model("initial-exec")));

__attribute__((constructor)) static void share_counts(void) {
    size_t bytes = threads_max * sizeof *all;
    int file = memfd_create("martlet-counts", MFD_CLOEXEC);
    if (file < 0 || ftruncate(file, (off_t)bytes) != 0) abort();
    all = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (all == MAP_FAILED) abort();
}

static inline void count(uint64_t allocations, uint64_t copied_bytes) {
    if (__builtin_expect(!own, 0)) {
        // Other libraries may be initialized before this one.
        if (!all) return;
        size_t thread = atomic_fetch_add(&threads, 1);
        if (thread >= threads_max) abort();
        own = &all[thread];
    }
    own->allocations += allocations;
    own->copied_bytes += copied_bytes;
}

// Defines a function that counts, and then calls the one that it hides.
#define COUNTED(result, name, parameters, arguments, allocations, copied_bytes) \
    result name parameters {                                                    \
        static result(*hidden) parameters;                                      \
        if (__builtin_expect(!hidden, 0)) hidden = dlsym(RTLD_NEXT, #name);     \
        count(allocations, copied_bytes);                                       \
        return hidden arguments;                                                \
    }

COUNTED(void *, malloc, (size_t size), (size), 1, 0)
COUNTED(void *, calloc, (size_t number, size_t size), (number, size), 1, 0)
COUNTED(void *, realloc, (void *old, size_t size), (old, size), 1, 0)
COUNTED(void *, aligned_alloc, (size_t alignment, size_t size), (alignment, size), 1, 0)
COUNTED(int, posix_memalign, (void **place, size_t alignment, size_t size),
        (place, alignment, size), 1, 0)
COUNTED(void *, memcpy, (void *to, const void *from, size_t size), (to, from, size), 0, size)
COUNTED(void *, memmove, (void *to, const void *from, size_t size), (to, from, size), 0, size)
// Libraries that were built with _FORTIFY_SOURCE call these.
COUNTED(void *, __memcpy_chk, (void *to, const void *from, size_t size, size_t room),
        (to, from, size, room), 0, size)
COUNTED(void *, __memmove_chk, (void *to, const void *from, size_t size, size_t room),
        (to, from, size, room), 0, size)
