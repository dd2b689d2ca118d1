#define _GNU_SOURCE
#include "sends.h"

#include <errno.h>
#include <liburing.h>
#include <stdlib.h>
#include <string.h>

struct martlet_sends {
    struct io_uring queues;
    size_t count, used;
    char bytes[MARTLET_SENDS_MAX * MARTLET_SEND_BYTES_MAX];
};

struct martlet_sends *martlet_sends_open(void) {
    struct martlet_sends *sends = malloc(sizeof *sends);
    if (sends == NULL) return NULL;
    sends->count = sends->used = 0;
    unsigned flags =
        IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN | IORING_SETUP_SUBMIT_ALL;
    if (io_uring_queue_init(MARTLET_SENDS_MAX, &sends->queues, flags) == 0) return sends;
    free(sends);
    return NULL;
}

void martlet_sends_close(struct martlet_sends *sends) {
    io_uring_queue_exit(&sends->queues);
    free(sends);
}

bool martlet_sends_add(struct martlet_sends *sends, int socket, const void *bytes, size_t count) {
    if (sends->count == MARTLET_SENDS_MAX || count > MARTLET_SEND_BYTES_MAX) return false;
    struct io_uring_sqe *request = io_uring_get_sqe(&sends->queues);
    if (request == NULL) return false;
    void *copy = memcpy(sends->bytes + sends->used, bytes, count);
    // With MSG_DONTWAIT, a full socket ends the request instead of leaving it in the kernel.
    io_uring_prep_send(request, socket, copy, count, MSG_DONTWAIT | MSG_NOSIGNAL);
    io_uring_sqe_set_data64(request, sends->count++);
    sends->used += count;
    return true;
}

bool martlet_sends_submit(struct martlet_sends *sends, size_t *taken) {
    size_t count = sends->count;
    sends->count = sends->used = 0;
    memset(taken, 0, count * sizeof *taken);
    int submitted = io_uring_submit(&sends->queues);
    for (int left = submitted; left > 0;) {
        struct io_uring_cqe *completion;
        int result = io_uring_wait_cqe(&sends->queues, &completion);
        if (result == -EINTR || result == -EAGAIN) continue;
        // Only a damaged ring fails here. To go on could send a message twice.
        if (result != 0) abort();
        if (completion->res > 0) taken[completion->user_data] = (size_t)completion->res;
        io_uring_cqe_seen(&sends->queues, completion);
        left--;
    }
    // Requests that the kernel has left in the queue would go out with the next batch.
    return submitted == (int)count;
}
