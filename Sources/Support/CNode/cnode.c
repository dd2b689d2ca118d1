#define _GNU_SOURCE
#include "cnode.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/vfs.h>
#include <unistd.h>

bool martlet_is_on_overlay(const char *path) {
    struct statfs status;
    return statfs(path, &status) == 0 && status.f_type == OVERLAYFS_SUPER_MAGIC;
}

int martlet_bind_descriptor(int descriptor, const char *target) {
    char source[32];
    snprintf(source, sizeof source, "/proc/self/fd/%d", descriptor);
    return mount(source, target, NULL, MS_BIND, NULL) == 0 ? 0 : errno;
}

int martlet_open_entry(int directory, const char *name) {
    return openat(directory, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
}
