#define _GNU_SOURCE
#include "datagrams.h"

#include <sys/socket.h>

struct batch {
    struct mmsghdr messages[MARTLET_DATAGRAMS_MAX];
    struct iovec parts[MARTLET_DATAGRAMS_MAX];
};

static void describe(struct batch *batch, size_t index, struct martlet_datagram *datagram,
                     size_t count) {
    batch->parts[index] = (struct iovec){datagram->bytes, count};
    batch->messages[index].msg_hdr = (struct msghdr){.msg_name = &datagram->peer,
                                                     .msg_namelen = sizeof datagram->peer,
                                                     .msg_iov = &batch->parts[index],
                                                     .msg_iovlen = 1};
}

size_t martlet_datagrams_receive(int socket, struct martlet_datagram *datagrams, size_t count,
                                 size_t capacity) {
    struct batch batch;
    if (count > MARTLET_DATAGRAMS_MAX) count = MARTLET_DATAGRAMS_MAX;
    for (size_t index = 0; index < count; index++)
        describe(&batch, index, &datagrams[index], capacity);
    int received = recvmmsg(socket, batch.messages, (unsigned)count, MSG_DONTWAIT, NULL);
    for (int index = 0; index < received; index++)
        datagrams[index].count = batch.messages[index].msg_len;
    return received < 0 ? 0 : (size_t)received;
}

size_t martlet_datagrams_send(int socket, struct martlet_datagram *datagrams, size_t count) {
    struct batch batch;
    if (count > MARTLET_DATAGRAMS_MAX) count = MARTLET_DATAGRAMS_MAX;
    for (size_t index = 0; index < count; index++)
        describe(&batch, index, &datagrams[index], datagrams[index].count);
    int sent = sendmmsg(socket, batch.messages, (unsigned)count, MSG_DONTWAIT);
    return sent < 0 ? 0 : (size_t)sent;
}
