package import Basics
import CZstd
import Glibc

/// A value of the table `packed`: a checksum, and a chunk of `records` as a Zstandard frame.
///
/// Unpacking gives the chunk back byte for byte, with its own checksum, so hashes and snapshots do
/// not depend on which chunks a replica has packed.
package enum PackedChunk {
    /// The densest level that leaves literals as they are: unpacking builds no Huffman table.
    private static let level: Int32 = -1

    /// Zstandard's working memory for one call at a time.
    @safe private final class Context: @unchecked Sendable {
        // Sendable because whoever uses it has taken it out of `idle`.
        let use: ExclusiveUse = ExclusiveUse()
        let compression: OpaquePointer? = unsafe ZSTD_createCCtx()
        let decompression: OpaquePointer? = unsafe ZSTD_createDCtx()

        deinit {
            unsafe ZSTD_freeCCtx(compression)
            unsafe ZSTD_freeDCtx(decompression)
        }
    }

    private static let idle: Locked<[Context]> = Locked([])
    // Zstandard only reads these two, from any number of threads.
    nonisolated(unsafe) private static let forPacking: OpaquePointer? = unsafe ZSTD_createCDict(
        PackingDictionary.bytes, PackingDictionary.bytes.count, level)
    nonisolated(unsafe) private static let forUnpacking: OpaquePointer? = unsafe ZSTD_createDDict(
        PackingDictionary.bytes, PackingDictionary.bytes.count)

    /// Nil unless the result's length is accepted, and it unpacks to the same bytes.
    static func pack(
        _ chunk: UnsafeRawBufferPointer, under key: UnsafeRawBufferPointer,
        accepts: (Int) -> Bool
    ) -> Bytes? {
        let start: Int = RecordHeader.checksumBytes
        let room: Int = start + ZSTD_compressBound(chunk.count)
        let packed = unsafe Bytes(unsafeUninitializedCapacity: room) { buffer, count in
            let raw = UnsafeMutableRawBufferPointer(buffer)
            let frame = unsafe UnsafeMutableRawBufferPointer(rebasing: raw[start...])
            let length: Int = withContext { context in
                unsafe ZSTD_compress_usingCDict(
                    context.compression, frame.baseAddress, frame.count, chunk.baseAddress,
                    chunk.count, forPacking)
            }
            guard ZSTD_isError(length) == 0 else { return }
            let sum: UInt32 = unsafe checksum(
                UnsafeRawBufferPointer(rebasing: frame[..<length]), under: key)
            unsafe raw.storeBytes(of: sum, as: UInt32.self)
            count = start + length
        }
        guard accepts(packed.count),
            let again: Bytes = unsafe withRaw(packed, { unsafe unpack($0, under: key) }),
            again.count == chunk.count, let plain = chunk.baseAddress
        else { return nil }
        return unsafe memcmp(again, plain, again.count) == 0 ? packed : nil
    }

    /// Nil if the value is damaged, or is not a packed chunk.
    package static func unpack(
        _ value: UnsafeRawBufferPointer, under key: UnsafeRawBufferPointer
    ) -> Bytes? {
        guard unsafe isIntact(value, under: key) else { return nil }
        let frame = unsafe UnsafeRawBufferPointer(rebasing: value[RecordHeader.checksumBytes...])
        let room: Int = RecordHeader.chunkBytesMax
        let chunk = unsafe Bytes(unsafeUninitializedCapacity: room) { buffer, count in
            let target: UnsafeMutablePointer<UInt8>? = buffer.baseAddress
            let length: Int = withContext { context in
                unsafe ZSTD_decompress_usingDDict(
                    context.decompression, target, room, frame.baseAddress, frame.count,
                    forUnpacking)
            }
            count = ZSTD_isError(length) == 0 ? length : 0
        }
        return chunk.isEmpty ? nil : chunk
    }

    package static func unpack(_ value: Bytes, under key: Bytes) -> Bytes? {
        unsafe withRaw(key) { key in unsafe withRaw(value) { unsafe unpack($0, under: key) } }
    }

    static func isIntact(_ value: UnsafeRawBufferPointer, under key: UnsafeRawBufferPointer) -> Bool
    {
        guard value.count > RecordHeader.checksumBytes else { return false }
        let frame = unsafe UnsafeRawBufferPointer(rebasing: value[RecordHeader.checksumBytes...])
        return unsafe checksum(frame, under: key) == value.loadUnaligned(as: UInt32.self)
    }

    /// Inverted, so that neither kind of chunk passes for the other on a page without a table.
    private static func checksum(
        _ frame: UnsafeRawBufferPointer, under key: UnsafeRawBufferPointer
    ) -> UInt32 {
        unsafe ~CRC32C.checksum(frame, continuing: CRC32C.checksum(key))
    }

    private static func withContext(_ body: (Context) -> Int) -> Int {
        let context: Context = idle.withLock { $0.popLast() } ?? Context()
        defer { idle.withLock { $0.append(context) } }
        context.use.begin()
        defer { context.use.end() }
        return body(context)
    }
}
