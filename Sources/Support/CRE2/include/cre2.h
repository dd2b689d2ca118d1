// A C interface to RE2. A compiled pattern may be used by several threads at once.
#pragma once
#include <stdbool.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

void *_Nonnull martlet_re2_new(const char *_Nonnull pattern, size_t length, long memory);
bool martlet_re2_is_too_large(void *_Nonnull expression);
int martlet_re2_size(void *_Nonnull expression);
void martlet_re2_free(void *_Nonnull expression);
// Empty if the pattern compiled.
const char *_Nonnull martlet_re2_error(void *_Nonnull expression);
int martlet_re2_groups(void *_Nonnull expression);
// Writes the start and end of the first `count` groups, or -1 for a group that did not take part.
bool martlet_re2_match(void *_Nonnull expression, const char *_Nonnull text, size_t length,
                       size_t start, long *_Nullable offsets, size_t count);

#ifdef __cplusplus
}
#endif
