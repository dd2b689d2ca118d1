#pragma once
#include <stddef.h>

/// A file that tools/package has linked into the program.
struct martlet_built_in_file {
    const char *name;
    const unsigned char *bytes;
    size_t count;
};

/// The file at this position, or NULL after the last. An ordinary build has none.
const struct martlet_built_in_file *martlet_built_in_file_at(size_t index);

/// Copies bytes into an executable in-memory file that nobody can change, and that is closed on
/// exec. Returns its descriptor or a negated errno.
int martlet_sealed_file(const char *name, const unsigned char *bytes, size_t count);
