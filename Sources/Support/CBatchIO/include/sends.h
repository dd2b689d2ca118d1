#pragma once

#include <stdbool.h>
#include <stddef.h>

/// The most messages of one batch, and the most bytes of one message.
#define MARTLET_SENDS_MAX 64
#define MARTLET_SEND_BYTES_MAX 4096

/// An io_uring that sends to many stream sockets in one system call, and never waits for a peer.
/// Only the thread that opened it may use it. Swift cannot import liburing's header.
struct martlet_sends;

/// Returns NULL if the kernel refuses, as those before Linux 6.1 and many seccomp profiles do.
struct martlet_sends *martlet_sends_open(void);
/// Any thread may close it.
void martlet_sends_close(struct martlet_sends *sends);

/// Copies a message into the batch, or returns false if it does not fit. A socket may have one
/// message in a batch, and must stay open until the batch is submitted.
bool martlet_sends_add(struct martlet_sends *sends, int socket, const void *bytes, size_t count);

/// Sends the batch and empties it. For each message, `taken` gets the number of bytes that its
/// socket took, which is 0 after any error. After false, `sends` may only be closed.
bool martlet_sends_submit(struct martlet_sends *sends, size_t *taken);
