// LMDB names each user of a file by getpid(): it locks the byte of lock.mdb at that offset, and
// frees the reader slots with that number when it closes. Processes in two PID namespaces can have
// the same id, so this definition takes the place of the C library's, and answers with a number of
// this process's own while LMDB asks. See docs/internals/formats/keyspace.md.
#define _GNU_SOURCE
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <unistd.h>

// Linux gives no process an id this high, so the number differs from that of any other program.
#define IDENTITY_MIN (1 << 22)

static pid_t identity;
static _Thread_local bool is_assumed;

static void choose_identity(void) {
    uint32_t bits = 0;
    if (getentropy(&bits, sizeof bits) != 0) bits = (uint32_t)syscall(SYS_getpid);
    identity = (pid_t)(IDENTITY_MIN + bits % (INT32_MAX - IDENTITY_MIN));
}

void martlet_assume_lmdb_identity(bool assumes) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, choose_identity);
    is_assumed = assumes;
}

__attribute__((visibility("default"))) pid_t getpid(void) {
    return is_assumed ? identity : (pid_t)syscall(SYS_getpid);
}
