import Basics
import Glibc

/// Asks the kernel one question over netlink. It never waits: the kernel answers as it is read.
enum Netlink {
    enum Family: Int32 {
        case socketDiagnostics = 4
        case netfilter = 12
    }

    private static let headerBytes: Int = 16
    private static let answersMax: Int = 100_000

    /// The answers without their headers. Nil if the kernel refuses or lacks the request.
    static func ask(_ family: Family, type: UInt16, isDump: Bool, _ request: Bytes) -> [Bytes]? {
        let kind = Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        let descriptor: Int32 = socket(AF_NETLINK, kind, family.rawValue)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var message: Bytes = bytes(UInt32(headerBytes + request.count)) + bytes(type)
        message += bytes(UInt16(isDump ? 0x301 : 1)) + bytes(UInt64(0)) + request
        guard unsafe send(descriptor, message, message.count, 0) == message.count else {
            return nil
        }
        var answers: [Bytes] = []
        var buffer = Bytes(repeating: 0, count: 32_768)
        while answers.count < answersMax {
            let count: Int = unsafe recv(descriptor, &buffer, buffer.count, 0)
            guard count >= headerBytes else { return nil }
            var rest: ArraySlice<UInt8> = buffer[..<count]
            while rest.count >= headerBytes {
                let length: Int = number(rest.prefix(4))
                guard (headerBytes...rest.count).contains(length) else { return nil }
                let body = Bytes(rest.prefix(length).dropFirst(headerBytes))
                switch number(rest.dropFirst(4).prefix(2)) {
                case 2: return nil
                // The end of a dump holds its error number.
                case 3: return number(body.prefix(4)) == 0 ? answers : nil
                default: answers.append(body)
                }
                rest = rest.dropFirst((length + 3) & ~3)
            }
            if !isDump { return answers }
        }
        return nil
    }

    /// In the byte order of x86-64 and arm64.
    static func bytes(_ value: some FixedWidthInteger) -> Bytes {
        (0..<value.bitWidth / 8).map { UInt8(truncatingIfNeeded: value >> (8 * $0)) }
    }

    private static func number(_ bytes: ArraySlice<UInt8>) -> Int {
        bytes.reversed().reduce(0) { $0 << 8 | Int($1) }
    }
}
