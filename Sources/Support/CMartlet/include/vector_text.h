#pragma once
#include <stddef.h>
#include <stdint.h>

/// The length of the JSON object or array with which the text begins, or 0 if it does not end.
/// Only strings and nesting are read, so the text is not validated.
size_t martlet_json_container_length(const uint8_t *text, size_t count);

/// Decodes base64 in blocks of 32 or 64 characters while all are of the alphabet, and returns how
/// many characters it read: none without AVX2 or NEON. `out` needs room for `count / 4 * 3`.
size_t martlet_base64_decode_blocks(const uint8_t *text, size_t count, uint8_t *out);

/// Encodes blocks of 24 bytes as base64, and returns how many bytes it read: none on a processor
/// without AVX2. `out` needs room for `count / 3 * 4`.
size_t martlet_base64_encode_blocks(const uint8_t *bytes, size_t count, uint8_t *out);

/// Passes blocks of 32 bytes while all are ASCII that a JSON string holds without an escape, and
/// returns how many bytes it read: none on a processor without AVX2.
size_t martlet_json_plain_blocks(const uint8_t *text, size_t count);
