// Reads long text with vector instructions, whose bit masks Swift's SIMD types do not offer.
#include "vector_text.h"

#include <string.h>

#if defined(__x86_64__)
#include <immintrin.h>
#elif defined(__aarch64__)
#include <arm_neon.h>
#endif

#define BLOCK 64

// Tables for base64, after Wojciech Muła and Daniel Lemire. A character is of the alphabet unless
// the entries of its low and its high four bits have a bit in common.
#define BASE64_LOW 21, 17, 17, 17, 17, 17, 17, 17, 17, 17, 19, 26, 27, 27, 27, 26
#define BASE64_HIGH 16, 16, 1, 2, 4, 8, 4, 8, 16, 16, 16, 16, 16, 16, 16, 16
// What to add to a character, by its high four bits. The slash takes the entry before its own.
#define BASE64_STEPS 0, 63 - '/', 62 - '+', 52 - '0', -'A', -'A', 26 - 'a', 26 - 'a'

// Each has one bit for each byte of a block.
struct marks {
    uint64_t quotes, backslashes, openers, closers;
};

// Brackets and braces differ only in bit 0x20.
static inline struct marks find_marks(const uint8_t *block) {
    struct marks found = {0};
#if defined(__x86_64__)
#define EQUAL(bytes, to) (uint64_t)_mm_movemask_epi8(_mm_cmpeq_epi8(bytes, _mm_set1_epi8(to)))
    for (int offset = 0; offset < BLOCK; offset += 16) {
        __m128i bytes = _mm_loadu_si128((const __m128i *)(block + offset));
        __m128i folded = _mm_or_si128(bytes, _mm_set1_epi8(0x20));
#else
#define EQUAL(bytes, to) (uint64_t)((bytes) == (to))
    for (int offset = 0; offset < BLOCK; offset++) {
        uint8_t bytes = block[offset], folded = bytes | 0x20;
#endif
        found.quotes |= EQUAL(bytes, '"') << offset;
        found.backslashes |= EQUAL(bytes, '\\') << offset;
        found.openers |= EQUAL(folded, '{') << offset;
        found.closers |= EQUAL(folded, '}') << offset;
    }
    return found;
}

// The bytes that a backslash escapes. `carry` is 1 if the first byte of the next block is one.
static inline uint64_t find_escaped(uint64_t backslashes, uint64_t *carry) {
    uint64_t escaped = *carry, following = backslashes << 1 | escaped;
    if ((backslashes & following) == 0) {
        *carry = backslashes >> 63;
        return following;
    }
    *carry = 0;
    while ((backslashes &= ~escaped) != 0) {
        uint64_t first = backslashes & -backslashes;
        backslashes ^= first;
        escaped |= first << 1;
        *carry = first >> 63;
    }
    return escaped;
}

__attribute__((always_inline))
static inline size_t container_length(const uint8_t *text, size_t count,
                                      struct marks (*find)(const uint8_t *)) {
    // All bits of `in_string` are set if the block begins inside a string.
    uint64_t in_string = 0, carry = 0;
    size_t depth = 0, start = 0;
    while (start < count) {
        uint8_t padded[BLOCK];
        const uint8_t *block = text + start;
        if (count - start < BLOCK) block = memcpy(memset(padded, 0, BLOCK), block, count - start);
        struct marks found = find(block);
        uint64_t quoted = found.quotes & ~find_escaped(found.backslashes, &carry);
        if (in_string && !found.quotes && !found.backslashes) {
            // A long string ends no sooner than at its next quote.
            const uint8_t *quote = memchr(text + start, '"', count - start);
            if (!quote) return 0;
            while (quote[-1] == '\\') quote--;
            start = (size_t)(quote - text);
            continue;
        }
        // Each bit becomes the parity of the quotes up to it.
        for (int shift = 1; shift < BLOCK; shift *= 2) quoted ^= quoted << shift;
        quoted ^= in_string;
        in_string = -(quoted >> 63);
        uint64_t openers = found.openers & ~quoted, closers = found.closers & ~quoted;
        // Managed fields are full of empty objects, which cannot end the outermost container.
        if ((size_t)__builtin_popcountll(closers & ~(openers << 1)) < depth) {
            depth += (size_t)(__builtin_popcountll(openers) - __builtin_popcountll(closers));
        } else {
            for (uint64_t rest = openers | closers; rest; rest &= rest - 1) {
                int place = __builtin_ctzll(rest);
                depth += 2 * (openers >> place & 1) - 1;
                if (depth == 0) return start + (size_t)place + 1;
            }
        }
        start += BLOCK;
    }
    return 0;
}

#if defined(__x86_64__)
typedef uint8_t characters __attribute__((vector_size(32)));

#define MASK(test) (uint64_t)(uint32_t)_mm256_movemask_epi8((__m256i)(test))

__attribute__((target("avx2")))
static inline struct marks find_marks_wide(const uint8_t *block) {
    struct marks found = {0};
    for (int offset = 0; offset < BLOCK; offset += 32) {
        characters in;
        memcpy(&in, block + offset, 32);
        found.quotes |= MASK(in == '"') << offset;
        found.backslashes |= MASK(in == '\\') << offset;
        found.openers |= MASK((in | 0x20) == '{') << offset;
        found.closers |= MASK((in | 0x20) == '}') << offset;
    }
    return found;
}

__attribute__((target("avx2")))
static size_t container_length_wide(const uint8_t *text, size_t count) {
    return container_length(text, count, find_marks_wide);
}

__attribute__((target("avx2")))
static size_t plain_blocks(const uint8_t *text, size_t count) {
    size_t read = 0;
    for (; count - read >= 32; read += 32) {
        characters in;
        memcpy(&in, text + read, 32);
        // A quote differs from an ampersand in one bit, and so do the angle brackets.
        if (MASK((in - 0x20 >= 0x60) | ((in | 4) == '&') | ((in | 2) == '>') | (in == '\\'))) break;
    }
    return read;
}

__attribute__((target("avx2")))
static size_t encode_blocks(const uint8_t *bytes, size_t count, uint8_t *out) {
    typedef uint32_t groups __attribute__((vector_size(32)));
    const __m256i order = _mm256_broadcastsi128_si256(
        _mm_setr_epi8(2, 1, 0, -1, 5, 4, 3, -1, 8, 7, 6, -1, 11, 10, 9, -1));
    size_t read = 0;
    // Each half loads 16 bytes and uses 12.
    for (; count - read >= 28; read += 24, out += 32) {
        __m256i halves = _mm256_loadu2_m128i((const __m128i *)(bytes + read + 12),
                                             (const __m128i *)(bytes + read));
        groups bits = (groups)_mm256_shuffle_epi8(halves, order);
        characters values = (characters)(bits >> 18 | (bits >> 4 & 0x3f00) |
                                         (bits << 10 & 0x3f0000) | (bits << 24 & 0x3f000000));
        // Each step is the gap between two runs of the alphabet.
        characters text = values + 'A' + ((characters)(values > 25) & ('a' - 'Z' - 1)) -
                          ((characters)(values > 51) & ('z' + 1 - '0')) -
                          ((characters)(values > 61) & ('9' + 1 - '+')) +
                          ((characters)(values > 62) & ('/' - '+' - 1));
        memcpy(out, &text, 32);
    }
    return read;
}

__attribute__((target("avx2")))
static size_t decode_blocks(const uint8_t *text, size_t count, uint8_t *out) {
    const __m256i order = _mm256_broadcastsi128_si256(
        _mm_setr_epi8(2, 1, 0, 6, 5, 4, 10, 9, 8, 14, 13, 12, -1, -1, -1, -1));
    const __m256i lows = _mm256_broadcastsi128_si256(_mm_setr_epi8(BASE64_LOW));
    const __m256i highs = _mm256_broadcastsi128_si256(_mm_setr_epi8(BASE64_HIGH));
    const __m256i steps = _mm256_broadcastsi128_si256(_mm_setr_epi8(BASE64_STEPS, BASE64_STEPS));
    size_t read = 0;
    for (; count - read >= 32; read += 32, out += 24) {
        characters in;
        memcpy(&in, text + read, 32);
        // The processor's own prefetching stops at the end of each page.
        __builtin_prefetch((const void *)((uintptr_t)text + read + 2048));
        characters high = in >> 4;
        if (!_mm256_testz_si256(_mm256_shuffle_epi8(lows, (__m256i)(in & 15)),
                                _mm256_shuffle_epi8(highs, (__m256i)high))) break;
        characters place = high + (characters)(in == '/');
        characters values = in + (characters)_mm256_shuffle_epi8(steps, (__m256i)place);
        // Joins neighbors into 12 bits and those into 24, and then closes the gaps.
        __m256i bits = _mm256_maddubs_epi16((__m256i)values, _mm256_set1_epi16(1 << 8 | 1 << 6));
        bits = _mm256_madd_epi16(bits, _mm256_set1_epi32(1 << 16 | 1 << 12));
        bits = _mm256_permutevar8x32_epi32(_mm256_shuffle_epi8(bits, order),
                                           _mm256_setr_epi32(0, 1, 2, 4, 5, 6, 3, 7));
        _mm_storeu_si128((__m128i *)out, _mm256_castsi256_si128(bits));
        _mm_storel_epi64((__m128i *)(out + 16), _mm256_extracti128_si256(bits, 1));
    }
    return read;
}
#elif defined(__aarch64__)
static size_t decode_blocks(const uint8_t *text, size_t count, uint8_t *out) {
    const uint8x16_t lows = {BASE64_LOW}, highs = {BASE64_HIGH};
    const uint8x16_t steps = vreinterpretq_u8_s8((int8x16_t){BASE64_STEPS, BASE64_STEPS});
    size_t read = 0;
    for (; count - read >= 64; read += 64, out += 48) {
        // Each vector has one of the four characters of every group.
        uint8x16x4_t in = vld4q_u8(text + read);
        uint8x16_t values[4], foreign = {0};
        for (int index = 0; index < 4; index++) {
            uint8x16_t one = in.val[index], high = one >> 4;
            foreign |= vqtbl1q_u8(lows, one & 15) & vqtbl1q_u8(highs, high);
            values[index] = one + vqtbl1q_u8(steps, high + vceqq_u8(one, vdupq_n_u8('/')));
        }
        if (vmaxvq_u8(foreign)) break;
        uint8x16x3_t bytes = {{values[0] << 2 | values[1] >> 4, values[1] << 4 | values[2] >> 2,
                               values[2] << 6 | values[3]}};
        vst3q_u8(out, bytes);
    }
    return read;
}
#endif

size_t martlet_json_container_length(const uint8_t *text, size_t count) {
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx2")) return container_length_wide(text, count);
#endif
    return container_length(text, count, find_marks);
}

size_t martlet_json_plain_blocks(const uint8_t *text, size_t count) {
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx2")) return plain_blocks(text, count);
#endif
    (void)text, (void)count;
    return 0;
}

size_t martlet_base64_encode_blocks(const uint8_t *bytes, size_t count, uint8_t *out) {
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx2")) return encode_blocks(bytes, count, out);
#endif
    (void)bytes, (void)count, (void)out;
    return 0;
}

size_t martlet_base64_decode_blocks(const uint8_t *text, size_t count, uint8_t *out) {
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx2")) return decode_blocks(text, count, out);
#elif defined(__aarch64__)
    return decode_blocks(text, count, out);
#endif
    (void)text, (void)count, (void)out;
    return 0;
}
