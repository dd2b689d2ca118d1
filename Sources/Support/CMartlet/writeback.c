#define _GNU_SOURCE
#include "writeback.h"

#include <fcntl.h>

void martlet_start_write_back(int descriptor, int64_t offset, int64_t count) {
    (void)sync_file_range(descriptor, offset, count, SYNC_FILE_RANGE_WRITE);
}
