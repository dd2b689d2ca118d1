#include "cre2.h"

#include <re2/re2.h>

#include <vector>

void *martlet_re2_new(const char *pattern, size_t length, long memory) {
    RE2::Options options(RE2::Quiet);
    options.set_max_mem(memory);
    return new RE2(re2::StringPiece(pattern, length), options);
}

bool martlet_re2_is_too_large(void *expression) {
    return static_cast<RE2 *>(expression)->error_code() == RE2::ErrorPatternTooLarge;
}

int martlet_re2_size(void *expression) { return static_cast<RE2 *>(expression)->ProgramSize(); }

void martlet_re2_free(void *expression) { delete static_cast<RE2 *>(expression); }

const char *martlet_re2_error(void *expression) {
    return static_cast<RE2 *>(expression)->error().c_str();
}

int martlet_re2_groups(void *expression) {
    return static_cast<RE2 *>(expression)->NumberOfCapturingGroups();
}

bool martlet_re2_match(void *expression, const char *text, size_t length, size_t start,
                       long *offsets, size_t count) {
    std::vector<re2::StringPiece> groups(count);
    if (!static_cast<RE2 *>(expression)->Match(re2::StringPiece(text, length), start, length,
                                               RE2::UNANCHORED, groups.data(), (int)count)) {
        return false;
    }
    for (size_t index = 0; index < count; index++) {
        long offset = groups[index].data() ? groups[index].data() - text : -1;
        offsets[2 * index] = offset;
        offsets[2 * index + 1] = offset + (long)groups[index].size();
    }
    return true;
}
