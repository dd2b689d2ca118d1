#pragma once
#include <stddef.h>

/// Creates an anonymous in-memory file that is closed on exec. Returns -1 on failure.
int martlet_memory_file(void);

/// Runs a program and waits for it. `words` holds `count` NUL-terminated strings, the program's
/// path first; `streams` become its descriptors 0, 1 and 2. Returns the exit code, 128 plus the
/// signal number, or a negated errno.
int martlet_run_program(const char *words, size_t count, const int *streams);
