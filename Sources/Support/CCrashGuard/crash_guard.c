#define _GNU_SOURCE
#include "crash_guard.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

struct guard {
    int depth;
    int file;
    size_t component_length;
    size_t subject_length;
    char component[128];
    char subject[8448];
    // The handler needs a stack of its own to report a stack overflow.
    char stack[64 << 10];
};

static _Thread_local struct guard *current;
static pthread_key_t cleanup;
static pthread_once_t once = PTHREAD_ONCE_INIT;
static struct sigaction previous[NSIG];

static void write_line(int file, char *separator) {
    struct iovec parts[] = {
        {current->component, current->component_length},
        {separator, strlen(separator)},
        {current->subject, current->subject_length},
        {"\n", 1},
    };
    (void)!writev(file, parts, 4);
}

static void report(int number, siginfo_t *info, void *context) {
    (void)context;
    if (current && current->depth > 0) {
        current->depth = 0;
        write_line(current->file, " ");
        write_line(STDERR_FILENO, " crashed while processing ");
    }
    // A faulting instruction runs again and reaches the previous handler. A sent signal does not.
    sigaction(number, &previous[number], NULL);
    if (info->si_code <= 0) raise(number);
}

static void release(void *guard) {
    stack_t none = {.ss_flags = SS_DISABLE};
    sigaltstack(&none, NULL);
    current = NULL;
    free(guard);
}

static void install(void) {
    static const int numbers[] = {SIGILL, SIGTRAP, SIGSEGV, SIGBUS, SIGABRT, SIGFPE};
    struct sigaction action = {.sa_sigaction = report, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    sigemptyset(&action.sa_mask);
    pthread_key_create(&cleanup, release);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        sigaction(numbers[i], NULL, &previous[numbers[i]]);
        sigaction(numbers[i], &action, NULL);
    }
}

void martlet_guard_enter(int file, const char *component, const char *subject) {
    if (!current) {
        pthread_once(&once, install);
        struct guard *guard = malloc(sizeof *guard);
        if (!guard) return;
        guard->depth = 0;
        stack_t stack = {.ss_sp = guard->stack, .ss_size = sizeof guard->stack};
        sigaltstack(&stack, NULL);
        pthread_setspecific(cleanup, guard);
        current = guard;
    }
    if (current->depth == 0) {
        current->file = file;
        current->component_length = strnlen(component, sizeof current->component);
        current->subject_length = strnlen(subject, sizeof current->subject);
        memcpy(current->component, component, current->component_length);
        memcpy(current->subject, subject, current->subject_length);
    }
    current->depth++;
}

void martlet_guard_leave(void) {
    if (current && current->depth > 0) current->depth--;
}
