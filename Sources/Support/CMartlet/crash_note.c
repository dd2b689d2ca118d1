#include "crash_note.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

// Replicas of one process, which in tests are several. -1 is free; static storage begins with 0,
// so descriptors are kept one higher.
#define PLACES 64
static atomic_int files[PLACES];
static pthread_once_t installed_once = PTHREAD_ONCE_INIT;

// A page of a map for which the disk has no block ends in SIGBUS, and tells nothing of the file.
static bool is_full(int file) {
    struct statvfs space;
    return fstatvfs(file, &space) == 0 && space.f_bavail * space.f_frsize < 1 << 20;
}

// What the process did with a signal before: the default, a sanitizer's or the backtracer's handler.
static struct sigaction before[NSIG];
static atomic_int seconds_kept;
static atomic_flag is_noted = ATOMIC_FLAG_INIT;

static void forget_old(int file) {
    struct stat status;
    if (fstat(file, &status) == 0 && time(0) - status.st_mtime > atomic_load(&seconds_kept))
        (void)!ftruncate(file, 0);
}

static void note(int number, siginfo_t *info, void *context) {
    (void)context;
    int error = errno;
    // Threads may fault together: that is one crash.
    bool is_first = !atomic_flag_test_and_set(&is_noted);
    for (int place = 0; is_first && place < PLACES; place++) {
        int file = atomic_load(&files[place]) - 1;
        if (file < 0 || (number == SIGBUS && is_full(file))) continue;
        forget_old(file);
        (void)!write(file, "x", 1);
    }
    errno = error;
    sigaction(number, &before[number], 0);
    // The instruction that faulted is run again and faults again. What abort or somebody else sent
    // does not come by itself.
    if (info->si_code <= 0) raise(number);
}

static void install(void) {
    static const int numbers[] = {SIGSEGV, SIGBUS, SIGABRT};
    struct sigaction action = {.sa_sigaction = note, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    sigemptyset(&action.sa_mask);
    for (unsigned i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        // In this order: a signal may come between the two.
        sigaction(numbers[i], 0, &before[numbers[i]]);
        sigaction(numbers[i], &action, 0);
    }
}

int martlet_note_crashes(const char *path, int seconds) {
    atomic_store(&seconds_kept, seconds);
    int file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (file < 0) return -1;
    pthread_once(&installed_once, install);
    for (int place = 0; place < PLACES; place++) {
        int expected = 0;
        if (atomic_compare_exchange_strong(&files[place], &expected, file + 1)) return place;
    }
    close(file);
    errno = EMFILE;
    return -1;
}

void martlet_forget_crashes(int place) {
    if (place < 0 || place >= PLACES) return;
    int file = atomic_exchange(&files[place], 0);
    if (file > 0) close(file - 1);
}
