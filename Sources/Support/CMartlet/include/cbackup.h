#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/xattr.h>

/// Makes `target` share the blocks of `source`. False if the file system cannot.
bool martlet_clone_file(int source, int target);

/// Makes the next write through a memory mapping change the file's ctime, which the kernel updates
/// only when a clean page becomes dirty. False if that cannot be arranged, as on tmpfs.
bool martlet_expose_mapped_writes(int file);

/// The first offset from `offset` on that holds data, or that does not. -1 sets errno.
int64_t martlet_seek_extent(int file, int64_t offset, bool data);

uint32_t martlet_device_major(uint64_t device);
uint32_t martlet_device_minor(uint64_t device);
uint64_t martlet_device(uint32_t major_number, uint32_t minor_number);
