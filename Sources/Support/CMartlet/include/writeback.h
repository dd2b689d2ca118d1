#pragma once

#include <stdint.h>

/// Starts to write the dirty pages of a range of a file. It does not wait, makes nothing durable,
/// and leaves any error for the file's next sync.
void martlet_start_write_back(int descriptor, int64_t offset, int64_t count);
