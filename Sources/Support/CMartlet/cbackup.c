#define _GNU_SOURCE
#include "cbackup.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

bool martlet_clone_file(int source, int target) { return ioctl(target, FICLONE, source) == 0; }

bool martlet_expose_mapped_writes(int file) {
    struct statfs system;
    if (fstatfs(file, &system) != 0 || system.f_type == TMPFS_MAGIC) return false;
    // There, sync_file_range does not reach the pages that are mapped.
    if (system.f_type == OVERLAYFS_SUPER_MAGIC) return fdatasync(file) == 0;
    return sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) == 0;
}

int64_t martlet_seek_extent(int file, int64_t offset, bool data) {
    return lseek(file, offset, data ? SEEK_DATA : SEEK_HOLE);
}

uint32_t martlet_device_major(uint64_t device) { return major(device); }
uint32_t martlet_device_minor(uint64_t device) { return minor(device); }

uint64_t martlet_device(uint32_t major_number, uint32_t minor_number) {
    return makedev(major_number, minor_number);
}
