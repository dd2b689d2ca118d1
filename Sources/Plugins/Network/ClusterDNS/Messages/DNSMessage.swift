public import Basics

public struct RecordType: Sendable, Hashable {
    public let number: UInt16

    public init(_ number: UInt16) { self.number = number }

    public static let a: RecordType = RecordType(1)
    public static let ns: RecordType = RecordType(2)
    public static let cname: RecordType = RecordType(5)
    public static let soa: RecordType = RecordType(6)
    public static let ptr: RecordType = RecordType(12)
    public static let txt: RecordType = RecordType(16)
    public static let aaaa: RecordType = RecordType(28)
    public static let srv: RecordType = RecordType(33)
    public static let ixfr: RecordType = RecordType(251)
    public static let axfr: RecordType = RecordType(252)
    public static let any: RecordType = RecordType(255)
}

/// A resource record, or without TTL and data a question.
public struct DNSRecord: Sendable, Hashable {
    static let internetClass: UInt16 = 1

    public var name: DNSName
    public var type: RecordType
    public var recordClass: UInt16 = DNSRecord.internetClass
    public var ttl: UInt32
    /// Names in it are uncompressed.
    public var data: Bytes

    public init(_ name: DNSName, _ type: RecordType, ttl: UInt32 = 0, data: Bytes = []) {
        self.name = name
        self.type = type
        self.ttl = ttl
        self.data = data
    }
}

public struct DNSMessage: Sendable, Hashable {
    public enum Status: UInt16, Sendable {
        case success, formatError, serverFailure, nameError, notImplemented, refused
        case badVersion = 16
    }

    /// The header's second word without the response code.
    public struct Flags: OptionSet, Sendable, Hashable {
        public let rawValue: UInt16

        public init(rawValue: UInt16) { self.rawValue = rawValue }

        public static let response: Flags = Flags(rawValue: 0x8000)
        /// All four bits are zero in a standard query.
        public static let opcode: Flags = Flags(rawValue: 0x7800)
        public static let authoritative: Flags = Flags(rawValue: 0x0400)
        public static let truncated: Flags = Flags(rawValue: 0x0200)
        public static let recursionDesired: Flags = Flags(rawValue: 0x0100)
        public static let recursionAvailable: Flags = Flags(rawValue: 0x0080)
        public static let checkingDisabled: Flags = Flags(rawValue: 0x0010)
    }

    public struct EDNS: Sendable, Hashable {
        /// The default fits into one packet on any usual path.
        public var payloadBytes: UInt16 = 1232
        public var version: UInt8 = 0
        public var wantsSignatures: Bool

        public init(wantsSignatures: Bool = false) { self.wantsSignatures = wantsSignatures }
    }

    public var id: UInt16 = 0
    public var flags: Flags = []
    public var status: Status
    public var questions: [DNSRecord] = []
    public var answers: [DNSRecord] = []
    public var authorities: [DNSRecord] = []
    public var additionals: [DNSRecord] = []
    public var edns: EDNS?

    public init(status: Status = .success) { self.status = status }

    /// Whether it says what the name has, rather than that the server cannot tell.
    var isConclusive: Bool { status == .success || status == .nameError }
}

extension FixedWidthInteger {
    var networkBytes: Bytes {
        stride(from: bitWidth - 8, through: 0, by: -8).map { UInt8(truncatingIfNeeded: self >> $0) }
    }
}
