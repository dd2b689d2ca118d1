import Basics
import CZlib

/// Opens messages that a client has compressed: by gzip, as with etcd.
enum GRPCCompression {
    private static let pieceBytes = 64 << 10
    /// zlib's word for gzip's format and a window of any size.
    private static let gzipWindowBits: Int32 = 16 + 15

    /// - Parameters:
    ///   - encoding: as the request's `grpc-encoding` names it.
    ///   - bytesMax: of the message. Few bytes may stand for very many: no more are made of them.
    static func inflate(
        _ packed: Bytes, encoding: String?, bytesMax: Int
    ) throws(GRPCStatus) -> Bytes {
        guard let encoding, encoding != "identity" else {
            throw GRPCStatus(
                .internalError, "grpc: compressed flag set with identity or empty encoding")
        }
        guard encoding == "gzip" else {
            throw GRPCStatus(
                .unimplemented,
                "grpc: Decompressor is not installed for grpc-encoding \"\(encoding)\"")
        }
        var message = Bytes()
        let result = unsafe packed.withUnsafeBufferPointer { source in
            unsafe inflate(source, into: &message, bytesMax: bytesMax)
        }
        guard message.count <= bytesMax else {
            throw GRPCStatus(
                .resourceExhausted,
                "grpc: received message after decompression larger than max \(bytesMax)")
        }
        guard result == Z_STREAM_END else {
            throw GRPCStatus(
                .internalError,
                "grpc: failed to decompress the received message: zlib error \(result)")
        }
        return message
    }

    /// Ends with the stream, with an error, or a piece beyond `bytesMax`.
    private static func inflate(
        _ source: UnsafeBufferPointer<UInt8>, into message: inout Bytes, bytesMax: Int
    ) -> Int32 {
        var stream = unsafe z_stream()
        unsafe stream.next_in = UnsafeMutablePointer(mutating: source.baseAddress)
        unsafe stream.avail_in = UInt32(source.count)
        var result = unsafe inflateInit2_(
            &stream, gzipWindowBits, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
        guard result == Z_OK else { return result }
        defer { unsafe inflateEnd(&stream) }
        while result == Z_OK, message.count <= bytesMax {
            let piece = unsafe Bytes(unsafeUninitializedCapacity: pieceBytes) { room, count in
                unsafe stream.next_out = room.baseAddress
                unsafe stream.avail_out = UInt32(room.count)
                result = unsafe CZlib.inflate(&stream, Z_NO_FLUSH)
                count = unsafe room.count - Int(stream.avail_out)
            }
            message += piece
            // A gzip stream is a series of members (RFC 1952, 2.2).
            if result == Z_STREAM_END, unsafe stream.avail_in > 0 {
                result = unsafe inflateReset(&stream)
            }
        }
        return result
    }
}
