#define _GNU_SOURCE
#include "cbuiltin.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#ifndef MFD_EXEC
#define MFD_EXEC 0x10U
#endif

extern const struct martlet_built_in_file martlet_built_in_files[] __attribute__((weak));
extern const size_t martlet_built_in_count __attribute__((weak));

const struct martlet_built_in_file *martlet_built_in_file_at(size_t index) {
    if (!&martlet_built_in_count || index >= martlet_built_in_count) return NULL;
    return &martlet_built_in_files[index];
}

int martlet_sealed_file(const char *name, const unsigned char *bytes, size_t count) {
    unsigned flags = MFD_CLOEXEC | MFD_ALLOW_SEALING;
    int file = memfd_create(name, flags | MFD_EXEC);
    // Before Linux 6.3 the flag is unknown, and every such file is executable.
    if (file < 0 && errno == EINVAL) file = memfd_create(name, flags);
    if (file < 0) return -errno;
    size_t done = 0;
    while (done < count) {
        ssize_t written = write(file, bytes + done, count - done);
        if (written < 0 && errno != EINTR) break;
        if (written > 0) done += (size_t)written;
    }
    int seals = F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE;
    if (done == count && fcntl(file, F_ADD_SEALS, seals) == 0) return file;
    int error = errno;
    close(file);
    return -error;
}
