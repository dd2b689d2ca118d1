#pragma once

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>

/// The most datagrams that one call receives or sends.
#define MARTLET_DATAGRAMS_MAX 32

/// Swift cannot import `recvmmsg` and `sendmmsg`, which are GNU extensions.
struct martlet_datagram {
    /// Holds an IPv4 address too.
    struct sockaddr_in6 peer;
    uint8_t *bytes;
    size_t count;
};

/// Fills the first datagrams without waiting, and returns how many. Their `bytes` must have room for
/// `capacity` bytes, at which a longer one is cut. An error counts as no datagram.
size_t martlet_datagrams_receive(int socket, struct martlet_datagram *datagrams, size_t count,
                                 size_t capacity);

/// Sends the first datagrams without waiting, and returns how many. It stops at any error.
size_t martlet_datagrams_send(int socket, struct martlet_datagram *datagrams, size_t count);
