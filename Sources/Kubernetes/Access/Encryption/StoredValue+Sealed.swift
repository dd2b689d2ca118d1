import Basics
import Objects

extension StoredValue {
    /// A value with the sealed flag, whose body is ciphertext.
    static func sealed(_ body: Bytes) -> Bytes {
        let (format, flags): (UInt8, UInt8) = (1, 1)
        var writer = ByteWriter(reserving: headerBytes + body.count)
        writer.write(Bytes("MOBJ".utf8) + [format, flags, 0, 0])
        writer.writeLittleEndian(UInt32(headerBytes))
        let start: UInt32 = CRC32C.checksum(writer.bytes[...])
        writer.writeLittleEndian(CRC32C.checksum(body[...], continuing: start))
        writer.write(body)
        return writer.bytes
    }
}
