// The program that containerd runs as a CNI plugin. It hands the call to the node agent, whose
// socket lies beside it, and prints the answer. See docs/internals/agent.md.
#include "shim.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

static const char *variable(const char *name) {
    const char *value = getenv(name);
    return value ? value : "";
}

static int is_removal(void) { return strcmp(variable("CNI_COMMAND"), "DEL") == 0; }

// A sandbox must be able to stop without the agent. Its link goes with its namespace. The agent
// frees its addresses when it removes the sandbox, or when it starts and finds the sandbox gone.
static int refuse(const char *step, int error) {
    if (is_removal()) return 0;
    // 11 is the code for "try again later".
    printf("{\"code\":11,\"msg\":\"cannot %s the node agent: %s\"}\n", step, strerror(error));
    return 1;
}

int cni_forward(const char *path) {
    const char *slash = strrchr(path, '/');
    const char *name = slash ? slash + 1 : path;
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t length = (size_t)snprintf(
        address.sun_path, sizeof address.sun_path, "%.*sagent.sock", (int)(name - path), path);
    if (length >= sizeof address.sun_path) return refuse("reach", ENAMETOOLONG);
    char text[command_bytes_max];
    length = (size_t)snprintf(
        text, sizeof text, "%s\n%s\n%s\n%s", name, variable("CNI_COMMAND"),
        variable("CNI_CONTAINERID"), variable("CNI_NETNS"));
    if (length >= sizeof text) return refuse("reach", EMSGSIZE);

    int agent = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (is_removal()) {
        struct timeval limit = {.tv_sec = 2};
        setsockopt(agent, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
        setsockopt(agent, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    }
    if (agent < 0 || connect(agent, (struct sockaddr *)&address, sizeof address) != 0 ||
        send(agent, text, length, MSG_NOSIGNAL) < 0) {
        return refuse("reach", errno);
    }
    // The answer's first byte is the exit status, and the rest is the output.
    ssize_t count = recv(agent, text, sizeof text, 0);
    if (count <= 0) return refuse("hear from", count < 0 ? errno : ECONNRESET);
    fwrite(text + 1, 1, (size_t)count - 1, stdout);
    return text[0];
}
