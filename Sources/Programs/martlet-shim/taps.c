// Taps: pipes that carry a copy of a container's output to the relays of attached clients.
#include "shim.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

// The difference leaves room for what a container's own pipe holds when it ends.
enum { tap_bytes = 256 * 1024, tap_full_bytes = 48 * 1024 };

bool taps_are_full(struct stream *stream) {
    bool is_full = false;
    for (size_t index = stream->taps_count; index-- > 0;) {
        struct pollfd tap = {stream->taps[index], 0, 0};
        int unread = 0;
        if (poll(&tap, 1, 0) > 0) {
            close(tap.fd);
            stream->taps[index] = stream->taps[--stream->taps_count];
        } else if (ioctl(tap.fd, FIONREAD, &unread) == 0 && unread >= tap_full_bytes) {
            is_full = true;
        }
    }
    return is_full;
}

int taps_add(struct stream *stream) {
    int fds[2];
    taps_are_full(stream);
    errno = EUSERS;
    if (stream->taps_count == taps_max || pipe2(fds, O_CLOEXEC | O_NONBLOCK) != 0) return -1;
    fcntl(fds[1], F_SETPIPE_SZ, tap_bytes);
    stream->taps[stream->taps_count++] = fds[1];
    return fds[0];
}

void taps_write(struct stream *stream, const char *bytes, size_t count) {
    for (size_t index = 0; index < stream->taps_count; index++)
        (void)!write(stream->taps[index], bytes, count);
}

void taps_close(struct stream *stream) {
    while (stream->taps_count) close(stream->taps[--stream->taps_count]);
}
