#define _GNU_SOURCE
#include "ring.h"

#include <liburing.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/uio.h>
#include <unistd.h>

struct martlet_ring {
    struct io_uring queues;
    int notifier;
};

struct martlet_ring *martlet_ring_open(void) {
    struct martlet_ring *ring = malloc(sizeof *ring);
    if (ring == NULL) return NULL;
    // Without these flags, a completion would interrupt the thread's other system calls.
    unsigned flags = IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN;
    if (io_uring_queue_init(1, &ring->queues, flags) != 0) {
        free(ring);
        return NULL;
    }
    ring->notifier = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (ring->notifier >= 0 && io_uring_register_eventfd(&ring->queues, ring->notifier) == 0)
        return ring;
    martlet_ring_close(ring);
    return NULL;
}

void martlet_ring_close(struct martlet_ring *ring) {
    io_uring_queue_exit(&ring->queues);
    if (ring->notifier >= 0) close(ring->notifier);
    free(ring);
}

int martlet_ring_notifier(const struct martlet_ring *ring) { return ring->notifier; }

bool martlet_ring_write(struct martlet_ring *ring, int file, const void *bytes, uint32_t count,
                        uint64_t offset, bool syncs) {
    // A worker that outlasted the last completion has queued the release of its request. The kernel
    // notifies only for the first item of that queue, so this write would end in silence.
    io_uring_get_events(&ring->queues);
    struct io_uring_sqe *request = io_uring_get_sqe(&ring->queues);
    if (request == NULL) return false;
    io_uring_prep_write(request, file, bytes, count, offset);
    request->rw_flags = syncs ? RWF_DSYNC : 0;
    // A worker of the kernel starts the write. The caller's own attempt could wait for the journal
    // while it updates the file's times, and on older kernels for a frozen file system.
    io_uring_sqe_set_flags(request, IOSQE_ASYNC);
    return io_uring_submit(&ring->queues) == 1;
}

enum martlet_ring_state martlet_ring_poll(struct martlet_ring *ring, int32_t *result) {
    struct io_uring *queues = &ring->queues;
    // The kernel posts the completion during this call, and would notify a second time.
    io_uring_cq_eventfd_toggle(queues, false);
    io_uring_get_events(queues);
    io_uring_cq_eventfd_toggle(queues, true);
    // The write may have ended while notifications were off.
    if (io_uring_cq_ready(queues) == 0 && io_uring_get_events(queues) < 0)
        return MARTLET_RING_UNKNOWN;
    struct io_uring_cqe *completion;
    if (io_uring_peek_batch_cqe(queues, &completion, 1) == 0) return MARTLET_RING_WRITING;
    *result = completion->res;
    io_uring_cqe_seen(queues, completion);
    return MARTLET_RING_ENDED;
}
