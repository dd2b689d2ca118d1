// System calls for mounting volumes and configuring interfaces.
#pragma once

#include <stdbool.h>
#include <stdint.h>

// Returns the descriptor of a new network namespace, or a negative errno.
int martlet_new_network(void);
// Moves this thread to that namespace, or to a new one for -1. Returns a negative errno, or the
// descriptor that `martlet_leave_network` takes to move it back.
int martlet_enter_network(int other);
void martlet_leave_network(int own);

// Makes an address of 4 bytes unreachable from the caller's network namespace. Returns 0 or an
// errno.
int martlet_reject_ipv4(const uint8_t *address);

// Deletes the entry of an address of 4 or 16 bytes from the interface's ARP or NDP cache.
void martlet_forget_neighbour(const char *name, const uint8_t *address, uint8_t length);

// Whether the path is on an overlay file system, which cannot hold overlay layers.
bool martlet_is_on_overlay(const char *path);

// Bind-mounts the file or directory that `descriptor` refers to. Returns 0 or an errno.
int martlet_bind_descriptor(int descriptor, const char *target);

// Opens a name in a directory with O_PATH, without following a symbolic link. Returns a
// descriptor, or -1 and sets errno.
int martlet_open_entry(int directory, const char *name);
