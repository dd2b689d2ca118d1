// Settings of one network interface, in this network namespace or in a pod's.
#define _GNU_SOURCE
#include "cnode.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/route.h>
#include <netinet/in.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

int martlet_reject_ipv4(const uint8_t *address) {
    int descriptor = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return errno;
    struct sockaddr_in target = {.sin_family = AF_INET};
    memcpy(&target.sin_addr, address, sizeof target.sin_addr);
    struct rtentry route = {.rt_flags = RTF_UP | RTF_HOST | RTF_REJECT};
    memcpy(&route.rt_dst, &target, sizeof target);
    int error = ioctl(descriptor, SIOCADDRT, &route) == 0 || errno == EEXIST ? 0 : errno;
    close(descriptor);
    return error;
}

void martlet_forget_neighbour(const char *name, const uint8_t *address, uint8_t length) {
    struct {
        struct nlmsghdr header;
        struct ndmsg neighbour;
        struct rtattr attribute;
        uint8_t address[16];
    } request = {
        .header = {.nlmsg_len = NLMSG_LENGTH(sizeof(struct ndmsg)) + RTA_LENGTH(length),
                   .nlmsg_type = RTM_DELNEIGH,
                   .nlmsg_flags = NLM_F_REQUEST},
        .neighbour = {.ndm_family = length == 4 ? AF_INET : AF_INET6,
                      .ndm_ifindex = (int)if_nametoindex(name)},
        .attribute = {.rta_len = RTA_LENGTH(length), .rta_type = NDA_DST}};
    if (length > sizeof request.address || request.neighbour.ndm_ifindex == 0) return;
    memcpy(request.address, address, length);
    int descriptor = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (descriptor < 0) return;
    // The kernel carries out the request within this call.
    send(descriptor, &request, request.header.nlmsg_len, 0);
    close(descriptor);
}

int martlet_enter_network(int other) {
    int own = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    if (own < 0) return -errno;
    // The first call proves that the thread may come back.
    if (setns(own, CLONE_NEWNET) == 0 &&
        (other < 0 ? unshare(CLONE_NEWNET) : setns(other, CLONE_NEWNET)) == 0) {
        return own;
    }
    int error = errno;
    close(own);
    return -error;
}

void martlet_leave_network(int own) {
    if (setns(own, CLONE_NEWNET) != 0) _exit(70);
    close(own);
}

int martlet_new_network(void) {
    int own = martlet_enter_network(-1);
    if (own < 0) return own;
    int made = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
    if (made < 0) made = -errno;
    martlet_leave_network(own);
    return made;
}
