import Basics
import HTTP
import NIOCore
import Testing

/// Messages that a client has compressed.
struct GRPCCompressionTests {
    /// A thousand times the letter a, by Python's gzip.
    private static let packed: Bytes = [
        0x1f, 0x8b, 0x08, 0x00, 0x00, 0x00, 0x00, 0x00, 0x02, 0x03, 0x4b, 0x4c, 0x1c, 0x05,
        0xa3, 0x60, 0x14, 0x0c, 0x77, 0x00, 0x00, 0x03, 0xda, 0x38, 0x9a, 0xe8, 0x03, 0x00, 0x00,
    ]
    private static let message = Bytes(repeating: UInt8(ascii: "a"), count: 1000)

    private func framed(_ body: Bytes, flag: UInt8 = 1) -> ByteBuffer {
        ByteBuffer(bytes: [flag, 0, 0, 0, UInt8(body.count)] + body)
    }

    private func read(
        _ buffer: ByteBuffer, encoding: String? = "gzip", bytesMax: Int = 1000
    ) throws(GRPCStatus) -> Bytes? {
        var deframer = GRPCDeframer(messageBytesMax: bytesMax)
        deframer.append(buffer)
        return try deframer.next(encoding: encoding)
    }

    private func refusal(
        _ buffer: ByteBuffer, encoding: String? = "gzip", bytesMax: Int = 1000
    ) -> GRPCStatus? {
        do throws(GRPCStatus) {
            _ = try read(buffer, encoding: encoding, bytesMax: bytesMax)
            return nil
        } catch {
            return error
        }
    }

    @Test func `What gzip compressed is read, beside what is not compressed`() throws {
        #expect(try read(framed(Self.packed)) == Self.message)
        #expect(try read(framed([1, 2], flag: 0)) == [1, 2])
    }

    @Test func `Gzip members are joined, and count towards one limit`() throws {
        let two = framed(Self.packed + Self.packed)
        #expect(try read(two, bytesMax: 2000) == Self.message + Self.message)
        #expect(refusal(two, bytesMax: 1999)?.code == .resourceExhausted)
        let cut = framed(Self.packed + Self.packed.dropLast())
        #expect(refusal(cut, bytesMax: 2000)?.code == .internalError)
    }

    @Test func `Few bytes that stand for too many are refused`() {
        #expect(
            refusal(framed(Self.packed), bytesMax: 999)
                == GRPCStatus(
                    .resourceExhausted,
                    "grpc: received message after decompression larger than max 999"))
    }

    @Test func `An encoding that is not known, or not named, is refused`() {
        #expect(
            refusal(framed(Self.packed), encoding: "deflate")
                == GRPCStatus(
                    .unimplemented,
                    "grpc: Decompressor is not installed for grpc-encoding \"deflate\""))
        for encoding in [nil, "identity"] {
            #expect(
                refusal(framed(Self.packed), encoding: encoding)
                    == GRPCStatus(
                        .internalError,
                        "grpc: compressed flag set with identity or empty encoding"))
        }
        #expect(refusal(framed(Self.packed, flag: 2))?.code == .internalError)
    }

    @Test func `Damage anywhere is an error, never another message`() throws {
        for cut in 0..<Self.packed.count {
            #expect(refusal(framed(Bytes(Self.packed[..<cut])))?.code == .internalError)
        }
        #expect(refusal(framed(Self.packed + [0]))?.code == .internalError)
        for bit in 0..<8 * Self.packed.count {
            var damaged = Self.packed
            damaged[bit / 8] ^= 1 << (bit % 8)
            // Gzip's header has fields without meaning: its time, its system.
            if let message = try? read(framed(damaged)) { #expect(message == Self.message) }
        }
    }
}
