#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// An io_uring for one write at a time. Only the thread that opened it may use it, and no call
/// waits for a disk. Swift cannot import liburing's header, which uses C's atomics.
struct martlet_ring;

/// Returns NULL if the kernel refuses, as those before Linux 6.1 and many seccomp profiles do.
struct martlet_ring *martlet_ring_open(void);
/// Any thread may close a ring.
void martlet_ring_close(struct martlet_ring *ring);

/// An eventfd that becomes readable when the write may have ended. The ring owns it.
int martlet_ring_notifier(const struct martlet_ring *ring);

/// Starts a write. The bytes must stay in place until it has ended. After false, nothing is written
/// and the ring must not be used again.
bool martlet_ring_write(struct martlet_ring *ring, int file, const void *bytes, uint32_t count,
                        uint64_t offset, bool syncs);

enum martlet_ring_state {
    MARTLET_RING_WRITING,
    MARTLET_RING_ENDED,
    /// The kernel refused to tell, and the notifier may stay silent.
    MARTLET_RING_UNKNOWN,
};

/// If the write has ended, `result` gets the number of bytes written or a negated error number.
enum martlet_ring_state martlet_ring_poll(struct martlet_ring *ring, int32_t *result);
