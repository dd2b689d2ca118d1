#define _GNU_SOURCE
#include "recorder.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <liburing.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char root[PATH_MAX];
static size_t root_length;
static atomic_bool is_on;
static struct recorder_operation *operations;
static size_t count, capacity;

/// A file that is written to through a map. No call tells what is stored there, so it is compared
/// with what it held when it was looked at last.
struct map {
    uint8_t *bytes;
    size_t length;
    /// As long, and like the file mostly a hole.
    uint8_t *seen;
    /// What the map was made with; LMDB keeps it as long.
    int descriptor;
};

enum { SECTOR_BYTES = 512, MAPS_MAX = 8 };
static struct map maps[MAPS_MAX];
static size_t map_count;

#define NEXT(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

void recorder_start(const char *directory) {
    for (size_t i = 0; i < count; i++) {
        free((void *)operations[i].path);
        free((void *)operations[i].target);
        free((void *)operations[i].bytes);
    }
    count = 0;
    snprintf(root, sizeof root, "%s", directory);
    root_length = strlen(root);
    atomic_store(&is_on, true);
}

void recorder_stop(void) { atomic_store(&is_on, false); }

size_t recorder_count(void) { return count; }

struct recorder_operation recorder_operation_at(size_t index) { return operations[index]; }

/// The part of a path below the root, to keep; NULL for other files.
static char *below(const char *path) {
    if (!atomic_load(&is_on) || strncmp(path, root, root_length) != 0) return NULL;
    if (path[root_length] == 0) return strdup("");
    return path[root_length] == '/' ? strdup(path + root_length + 1) : NULL;
}

/// NULL also for a file that has lost its name: after a power cut nobody finds it.
static char *of_descriptor(int descriptor) {
    if (!atomic_load(&is_on)) return NULL;
    struct stat status;
    if (fstat(descriptor, &status) != 0 || status.st_nlink == 0) return NULL;
    char link[64], path[PATH_MAX];
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    ssize_t length = readlink(link, path, sizeof path - 1);
    if (length < 0) return NULL;
    path[length] = 0;
    return below(path);
}

/// With the lock held.
static void append(struct recorder_operation operation) {
    if (count == capacity) {
        capacity = capacity ? capacity * 2 : 4096;
        operations = realloc(operations, capacity * sizeof *operations);
        if (!operations) abort();
    }
    operations[count++] = operation;
}

static uint8_t *copy(const void *bytes, size_t length) {
    uint8_t *own = malloc(length);
    if (!own) abort();
    return memcpy(own, bytes, length);
}

static void stored(const struct map *map, const char *path, size_t start, size_t end) {
    if (!path || start == end) return;
    append((struct recorder_operation){.kind = RECORDER_STORE, .path = strdup(path),
        .offset = start, .length = end - start, .bytes = copy(map->seen + start, end - start)});
}

/// Takes in the sectors between two places that are not as they were.
static void compare(const struct map *map, const char *path, size_t start, size_t end) {
    size_t changed = start;
    for (size_t at = start, next; at < end; at = next) {
        next = at + SECTOR_BYTES < end ? at + SECTOR_BYTES : end;
        if (memcmp(map->seen + at, map->bytes + at, next - at) != 0) {
            memcpy(map->seen + at, map->bytes + at, next - at);
            continue;
        }
        stored(map, path, changed, at);
        changed = next;
    }
    stored(map, path, changed, end);
}

/// Takes in what was stored in a map since it was looked at last. With the lock held.
static void look(const struct map *map, bool records) {
    char *path = records ? of_descriptor(map->descriptor) : NULL;
    off_t start, end = 0;
    while ((start = lseek(map->descriptor, end, SEEK_DATA)) >= 0) {
        end = lseek(map->descriptor, start, SEEK_HOLE);
        compare(map, path, (size_t)start, (size_t)end);
    }
    free(path);
    // What was cut off is zeros when the file grows again.
    size_t page = (size_t)getpagesize(), rest = ((size_t)end + page - 1) / page * page;
    if (rest < map->length) madvise(map->seen + rest, map->length - rest, MADV_DONTNEED);
}

/// Adds an operation, and before it what was stored in maps until now.
static void add(struct recorder_operation operation) {
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < map_count; i++) look(&maps[i], true);
    append(operation);
    pthread_mutex_unlock(&lock);
}

void recorder_note(uint64_t number) {
    if (!atomic_load(&is_on)) return;
    add((struct recorder_operation){.kind = RECORDER_NOTE, .path = strdup(""), .offset = number});
}

static void wrote(int descriptor, const void *bytes, ssize_t length, off_t offset) {
    if (length <= 0) return;
    char *path = of_descriptor(descriptor);
    if (!path) return;
    add((struct recorder_operation){.kind = RECORDER_WRITE, .path = path, .length = (size_t)length,
        .offset = (uint64_t)offset, .bytes = copy(bytes, (size_t)length)});
}

static void wrote_vector(int descriptor, const struct iovec *parts, int n, ssize_t done, off_t at) {
    for (int i = 0; i < n && done > 0; i++) {
        ssize_t length = (ssize_t)parts[i].iov_len < done ? (ssize_t)parts[i].iov_len : done;
        wrote(descriptor, parts[i].iov_base, length, at);
        done -= length;
        at += length;
    }
}

static void did(int descriptor, enum recorder_kind kind, uint64_t size) {
    char *path = of_descriptor(descriptor);
    if (path) add((struct recorder_operation){.kind = kind, .path = path, .offset = size});
}

ssize_t pwrite(int fd, const void *bytes, size_t length, off_t offset) {
    ssize_t done = NEXT(pwrite)(fd, bytes, length, offset);
    wrote(fd, bytes, done, offset);
    return done;
}

ssize_t pwrite64(int fd, const void *bytes, size_t length, off64_t offset) {
    return pwrite(fd, bytes, length, offset);
}

ssize_t write(int fd, const void *bytes, size_t length) {
    off_t offset = atomic_load(&is_on) ? lseek(fd, 0, SEEK_CUR) : -1;
    ssize_t done = NEXT(write)(fd, bytes, length);
    if (offset >= 0) wrote(fd, bytes, done, offset);
    return done;
}

ssize_t pwritev(int fd, const struct iovec *parts, int n, off_t offset) {
    ssize_t done = NEXT(pwritev)(fd, parts, n, offset);
    wrote_vector(fd, parts, n, done, offset);
    return done;
}

ssize_t pwritev64(int fd, const struct iovec *parts, int n, off64_t offset) {
    return pwritev(fd, parts, n, offset);
}

ssize_t writev(int fd, const struct iovec *parts, int n) {
    off_t offset = atomic_load(&is_on) ? lseek(fd, 0, SEEK_CUR) : -1;
    ssize_t done = NEXT(writev)(fd, parts, n);
    if (offset >= 0) wrote_vector(fd, parts, n, done, offset);
    return done;
}

int ftruncate(int fd, off_t size) {
    int result = NEXT(ftruncate)(fd, size);
    if (result == 0) did(fd, RECORDER_RESIZE, (uint64_t)size);
    return result;
}

int ftruncate64(int fd, off64_t size) { return ftruncate(fd, size); }

int posix_fallocate(int fd, off_t offset, off_t length) {
    struct stat before;
    bool grows = fstat(fd, &before) == 0 && before.st_size < offset + length;
    int result = NEXT(posix_fallocate)(fd, offset, length);
    if (result == 0 && grows) did(fd, RECORDER_RESIZE, (uint64_t)(offset + length));
    return result;
}

int posix_fallocate64(int fd, off64_t offset, off64_t length) {
    return posix_fallocate(fd, offset, length);
}

// A sync and a new name are recorded before they are made. What is stored in a map meanwhile may
// miss the sync, and until then files have the names that the record knows. Should one fail, the
// recorded program ends, and nothing is made of the record.
int fsync(int fd) {
    did(fd, RECORDER_SYNC, 0);
    return NEXT(fsync)(fd);
}

int fdatasync(int fd) {
    did(fd, RECORDER_SYNC, 0);
    return NEXT(fdatasync)(fd);
}

/// The one write that is in a ring, until its completion is posted.
static struct io_uring_sqe submitted;

// Any part of a ring's write may be on the disk from now on.
int io_uring_submit(struct io_uring *ring) {
    submitted = ring->sq.sqes[ring->sq.sqe_head & ring->sq.ring_mask];
    if (io_uring_sq_ready(ring) != 1 || submitted.opcode != IORING_OP_WRITE) abort();
    wrote(submitted.fd, (void *)(uintptr_t)submitted.addr, submitted.len, (off_t)submitted.off);
    return NEXT(io_uring_submit)(ring);
}

// It is durable only from its completion on, and only if it asked for that.
int io_uring_get_events(struct io_uring *ring) {
    int result = NEXT(io_uring_get_events)(ring);
    struct io_uring_cqe *completion;
    if (io_uring_cq_ready(ring) == 0 || io_uring_peek_cqe(ring, &completion) != 0) return result;
    bool is_durable = submitted.rw_flags & RWF_DSYNC && completion->res == (int)submitted.len;
    char *path = is_durable ? of_descriptor(submitted.fd) : NULL;
    if (path)
        add((struct recorder_operation){.kind = RECORDER_SYNC_RANGE, .path = path,
            .offset = submitted.off, .length = submitted.len});
    return result;
}

// Maps are synced by their file here; this one may sync a part, which the record has no word for.
int msync(void *address, size_t length, int flags) {
    if (atomic_load(&is_on)) abort();
    return NEXT(msync)(address, length, flags);
}

static void mapped(int descriptor, uint8_t *bytes, size_t length, off_t offset) {
    char *path = of_descriptor(descriptor);
    // LMDB's table of readers names processes, and whoever opens it first begins it anew.
    bool is_kept = path && strcmp(basename(path), "lock.mdb") != 0;
    free(path);
    if (!is_kept) return;
    uint8_t *seen = NEXT(mmap)(NULL, length, PROT_READ | PROT_WRITE,
        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    pthread_mutex_lock(&lock);
    if (seen == MAP_FAILED || offset != 0 || map_count == MAPS_MAX) abort();
    maps[map_count] = (struct map){bytes, length, seen, descriptor};
    // What the file holds already is recorded.
    look(&maps[map_count++], false);
    pthread_mutex_unlock(&lock);
}

void *mmap(void *address, size_t length, int protection, int flags, int fd, off_t offset) {
    void *bytes = NEXT(mmap)(address, length, protection, flags, fd, offset);
    if (bytes != MAP_FAILED && protection & PROT_WRITE && flags & MAP_SHARED)
        mapped(fd, bytes, length, offset);
    return bytes;
}

void *mmap64(void *address, size_t length, int protection, int flags, int fd, off64_t offset) {
    return mmap(address, length, protection, flags, fd, offset);
}

int munmap(void *address, size_t length) {
    pthread_mutex_lock(&lock);
    for (size_t i = 0; i < map_count; i++) {
        if (maps[i].bytes != address) continue;
        look(&maps[i], true);
        NEXT(munmap)(maps[i].seen, length);
        maps[i] = maps[--map_count];
        break;
    }
    pthread_mutex_unlock(&lock);
    return NEXT(munmap)(address, length);
}

static int opened(int (*next)(const char *, int, ...), const char *path, int flags, mode_t mode) {
    bool is_new = flags & O_CREAT && access(path, F_OK) != 0;
    int fd = next(path, flags, mode);
    if (fd < 0) return fd;
    if (is_new) did(fd, RECORDER_CREATE, 0);
    if (!is_new && flags & O_TRUNC) did(fd, RECORDER_RESIZE, 0);
    return fd;
}

int open(const char *path, int flags, ...) {
    va_list arguments;
    va_start(arguments, flags);
    mode_t mode = flags & O_CREAT ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    return opened((int (*)(const char *, int, ...))dlsym(RTLD_NEXT, "open"), path, flags, mode);
}

int open64(const char *path, int flags, ...) {
    va_list arguments;
    va_start(arguments, flags);
    mode_t mode = flags & O_CREAT ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    return opened((int (*)(const char *, int, ...))dlsym(RTLD_NEXT, "open64"), path, flags, mode);
}

static void named(enum recorder_kind kind, const char *path, const char *target) {
    char *own = below(path);
    if (!own) return;
    add((struct recorder_operation){
        .kind = kind, .path = own, .target = target ? below(target) : NULL});
}

int rename(const char *old, const char *new) {
    named(RECORDER_RENAME, old, new);
    return NEXT(rename)(old, new);
}

int unlink(const char *path) {
    int result = NEXT(unlink)(path);
    if (result == 0) named(RECORDER_REMOVE, path, NULL);
    return result;
}

int rmdir(const char *path) {
    int result = NEXT(rmdir)(path);
    if (result == 0) named(RECORDER_REMOVE, path, NULL);
    return result;
}

int mkdir(const char *path, mode_t mode) {
    int result = NEXT(mkdir)(path, mode);
    if (result == 0) named(RECORDER_MAKE_DIRECTORY, path, NULL);
    return result;
}

int unlinkat(int folder, const char *name, int flags) {
    int result = NEXT(unlinkat)(folder, name, flags);
    if (result != 0) return result;
    if (folder == AT_FDCWD || name[0] == '/') {
        named(RECORDER_REMOVE, name, NULL);
        return 0;
    }
    char *parent = of_descriptor(folder), *path;
    if (!parent) return 0;
    if (asprintf(&path, "%s/%s", parent, name) < 0) abort();
    free(parent);
    add((struct recorder_operation){.kind = RECORDER_REMOVE, .path = path});
    return 0;
}
