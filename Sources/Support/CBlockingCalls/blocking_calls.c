// Reports calls that can block, if a Swift task or an event loop makes them. Quick and debug builds
// link the program with `--wrap` for each function here, as Package.swift lists them.
//
// Each report is one line, appended to the file that MARTLET_BLOCKING_CALLS names: the call, the
// kind of thread and the stack, as offsets in the program, separated by tabs. A failed assertion is
// reported too, with its message and the kind "trap", because a restart would otherwise hide it.
#ifdef REPORTS_BLOCKING_CALLS
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

extern char __executable_start[];
void *swift_task_getCurrent(void);
uint64_t swift_task_getJobTaskId(void *task);

enum { frames_max = 24, bulk_bytes = 64 * 1024 };

static _Thread_local bool is_event_loop;
// NULL unless reports are wanted.
static const char *report_path;

__attribute__((constructor)) static void read_environment(void) {
    report_path = getenv("MARTLET_BLOCKING_CALLS");
}

// NULL for a thread that may block.
static const char *thread_kind(void) {
    if (is_event_loop) return "event loop";
    void *task = swift_task_getCurrent();
    if (task == NULL) return NULL;
    return swift_task_getJobTaskId(task) == 1 ? "main task" : "task";
}

__attribute__((noinline)) static void report(const char *call, const char *kind) {
    if (kind == NULL || report_path == NULL) return;
    FILE *file = fopen(report_path, "ae");
    if (file == NULL) return;
    void *frames[frames_max];
    int count = backtrace(frames, frames_max);
    fprintf(file, "%s\t%s", call, kind);
    // The first two frames are in this file.
    for (int index = 2; index < count; index++) {
        fprintf(file, "\t%tx", (char *)frames[index] - __executable_start - 1);
    }
    fputc('\n', file);
    fclose(file);
}

// Small reads and writes of files go to the page cache. Bulk transfers wait for the disk.
static bool is_bulk(int descriptor, ssize_t count) {
    struct stat status;
    return count >= bulk_bytes && fstat(descriptor, &status) == 0 && S_ISREG(status.st_mode)
        && status.st_nlink > 0;
}

static bool needs_resolver(const char *host) {
    struct in_addr address;
    // Only an IPv6 address has a colon.
    return host != NULL && strchr(host, ':') == NULL && inet_pton(AF_INET, host, &address) != 1;
}

// `blocks` may use the parameters and `result`.
#define WRAP(type, name, parameters, arguments, blocks) \
    type __real_##name parameters; \
    type __wrap_##name parameters { \
        type result = __real_##name arguments; \
        int code = errno; \
        if (report_path != NULL && (blocks)) report(#name, thread_kind()); \
        errno = code; \
        return result; \
    }

WRAP(int, fsync, (int file), (file), true)
WRAP(int, fdatasync, (int file), (file), true)
WRAP(int, syncfs, (int file), (file), true)
WRAP(ssize_t, read, (int file, void *to, size_t count), (file, to, count), is_bulk(file, result))
WRAP(ssize_t, write, (int file, const void *from, size_t count), (file, from, count),
     is_bulk(file, result))
WRAP(ssize_t, pread, (int file, void *to, size_t count, off_t at), (file, to, count, at),
     is_bulk(file, result))
WRAP(ssize_t, pwrite, (int file, const void *from, size_t count, off_t at),
     (file, from, count, at), is_bulk(file, result))
// Only the removal of a whole tree unlinks relative to a directory.
WRAP(int, unlinkat, (int folder, const char *name, int flags), (folder, name, flags),
     folder != AT_FDCWD)
WRAP(int, umount2, (const char *path, int flags), (path, flags), true)
WRAP(int, flock, (int file, int how), (file, how), (how & (LOCK_NB | LOCK_UN)) == 0)
WRAP(unsigned, sleep, (unsigned seconds), (seconds), true)
WRAP(int, usleep, (useconds_t microseconds), (microseconds), true)
WRAP(int, nanosleep, (const struct timespec *time, struct timespec *left), (time, left), true)
WRAP(int, poll, (struct pollfd *files, nfds_t count, int timeout), (files, count, timeout),
     timeout != 0)
WRAP(pid_t, waitpid, (pid_t child, int *status, int flags), (child, status, flags),
     (flags & WNOHANG) == 0)
WRAP(int, pthread_join, (pthread_t thread, void **value), (thread, value), true)
WRAP(int, pthread_cond_wait, (pthread_cond_t *condition, pthread_mutex_t *mutex),
     (condition, mutex), true)
WRAP(int, pthread_cond_timedwait,
     (pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *end),
     (condition, mutex, end), true)
WRAP(int, sem_wait, (sem_t *semaphore), (semaphore), true)
WRAP(int, sem_timedwait, (sem_t *semaphore, const struct timespec *end), (semaphore, end), true)
WRAP(char *, crypt_r, (const char *phrase, const char *salt, void *data), (phrase, salt, data),
     true)
WRAP(int, getaddrinfo,
     (const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **list),
     (host, service, hints, list), needs_resolver(host))

// A thread that has waited for events is an event loop.
int __real_epoll_wait(int set, struct epoll_event *events, int count, int timeout);
int __wrap_epoll_wait(int set, struct epoll_event *events, int count, int timeout) {
    is_event_loop = true;
    return __real_epoll_wait(set, events, count, timeout);
}

typedef void fatal_error_reporter(const char *prefix, int prefix_size, const char *text,
                                  int text_size, const char *file, int file_size, uint32_t line,
                                  uint32_t flags);
fatal_error_reporter __real__swift_stdlib_reportFatalErrorInFile;
void __wrap__swift_stdlib_reportFatalErrorInFile(const char *prefix, int prefix_size,
                                                 const char *text, int text_size, const char *file,
                                                 int file_size, uint32_t line, uint32_t flags) {
    char message[400];
    snprintf(message, sizeof message, "%.*s:%u: %.*s: %.*s", file_size, file, line, prefix_size,
             prefix, text_size, text);
    message[strcspn(message, "\t\n")] = '\0';
    report(message, "trap");
    __real__swift_stdlib_reportFatalErrorInFile(prefix, prefix_size, text, text_size, file,
                                                file_size, line, flags);
}

// Swift's runtime ends the process so after an overlapping access.
void __real_abort(void);
void __wrap_abort(void) {
    report("abort", "trap");
    __real_abort();
}
#endif
