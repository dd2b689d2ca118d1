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
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

// The kernel's struct in6_ifreq, whose header conflicts with the C library's.
struct address_request {
    struct in6_addr address;
    uint32_t prefix;
    int index;
};

// Returns a socket in the namespace of `pid`, or a negative errno. If `setting` is not NULL, 0 is
// written to that file of the namespace's /proc/sys.
static int open_in(int32_t pid, int family, const char *setting) {
    int own = -1;
    if (pid != 0) {
        char path[64];
        snprintf(path, sizeof path, "/proc/%d/ns/net", pid);
        own = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC);
        int other = own < 0 ? -1 : open(path, O_RDONLY | O_CLOEXEC);
        int error = other < 0 || setns(other, CLONE_NEWNET) != 0 ? errno : 0;
        if (other >= 0) close(other);
        if (error && own >= 0) close(own);
        if (error) return -error;
    }
    int result = 0;
    if (setting) {
        int file = open(setting, O_WRONLY | O_CLOEXEC);
        if (file < 0 || write(file, "0\n", 2) != 2) result = -errno;
        if (file >= 0) close(file);
    }
    if (result == 0) {
        result = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        if (result < 0) result = -errno;
    }
    if (own >= 0) {
        // A thread that stayed would give one pod's network to another.
        if (setns(own, CLONE_NEWNET) != 0) _exit(70);
        close(own);
    }
    return result;
}

int martlet_set_mtu(int32_t pid, const char *name, int mtu) {
    int descriptor = open_in(pid, AF_INET, NULL);
    if (descriptor < 0) return -descriptor;
    struct ifreq request = {.ifr_mtu = mtu};
    snprintf(request.ifr_name, sizeof request.ifr_name, "%s", name);
    int error = ioctl(descriptor, SIOCSIFMTU, &request) == 0 ? 0 : errno;
    close(descriptor);
    return error;
}

int martlet_add_ipv6(
    int32_t pid, const char *name, const uint8_t *address, int prefix, const uint8_t *gateway) {
    char setting[96];
    snprintf(setting, sizeof setting, "/proc/sys/net/ipv6/conf/%s/accept_dad", name);
    int descriptor = open_in(pid, AF_INET6, setting);
    if (descriptor < 0) return -descriptor;
    struct ifreq link = {0};
    snprintf(link.ifr_name, sizeof link.ifr_name, "%s", name);
    int error = ioctl(descriptor, SIOCGIFINDEX, &link) == 0 ? 0 : errno;
    struct address_request request = {.prefix = (uint32_t)prefix, .index = link.ifr_ifindex};
    memcpy(&request.address, address, sizeof request.address);
    if (!error && ioctl(descriptor, SIOCSIFADDR, &request) != 0 && errno != EEXIST) error = errno;
    if (!error && gateway) {
        struct in6_rtmsg route = {
            .rtmsg_flags = RTF_UP | RTF_GATEWAY, .rtmsg_ifindex = link.ifr_ifindex};
        memcpy(&route.rtmsg_gateway, gateway, sizeof route.rtmsg_gateway);
        if (ioctl(descriptor, SIOCADDRT, &route) != 0 && errno != EEXIST) error = errno;
    }
    close(descriptor);
    return error;
}

int martlet_reject_ipv4(const uint8_t *address) {
    int descriptor = open_in(0, AF_INET, NULL);
    if (descriptor < 0) return -descriptor;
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
