#pragma once

#include <stdint.h>

/// Writes the dirty pages of a range of a file, and waits for them. It makes nothing durable.
/// Returns 0, or -1 and errno.
int martlet_write_back(int descriptor, int64_t offset, int64_t count);

/// Starts the same without waiting, and leaves any error for the file's next sync.
void martlet_start_write_back(int descriptor, int64_t offset, int64_t count);
