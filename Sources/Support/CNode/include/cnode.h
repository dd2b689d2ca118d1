// System calls for running containerd and for mounting volumes.
#pragma once

#include <stdbool.h>

// Starts a program in its own session, appending its output to `log`. The kernel kills it when
// the calling thread ends. Returns its process id or a negative errno.
int martlet_spawn_tied(
    const char *const *arguments, const char *const *environment, const char *log);

// Whether the path is on an overlay file system, which cannot hold overlay layers.
bool martlet_is_on_overlay(const char *path);

// Bind-mounts the file or directory that `descriptor` refers to. Returns 0 or an errno.
int martlet_bind_descriptor(int descriptor, const char *target);

// Opens a name in a directory with O_PATH, without following a symbolic link. Returns a
// descriptor, or -1 and sets errno.
int martlet_open_entry(int directory, const char *name);
