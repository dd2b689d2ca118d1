public import Basics

/// One member's report, and what the others answered when it asked for theirs.
public struct MemberSurvey: Sendable, Hashable {
    public enum Answer: Sendable, Hashable {
        case report(MemberReport)
        /// Why there is no report.
        case failure(String)
    }

    public var own: MemberReport
    /// By the id under which each was dialled.
    public var answers: [UInt64: Answer]

    public init(own: MemberReport, answers: [UInt64: Answer]) {
        self.own = own
        self.answers = answers
    }

    /// The answer of `martlet.Admin/Survey`: docs/internals/formats/peer-protocol.md.
    public func encoded() -> Bytes {
        var writer = ByteWriter()
        writer.writeCounted(own.encoded())
        for (id, answer) in answers.sorted(by: { $0.key < $1.key }) {
            let (kind, body): (UInt8, Bytes) =
                switch answer {
                case .report(let report): (1, report.encoded())
                case .failure(let reason): (3, Bytes(reason.utf8))
                }
            writer.writeVarint(id)
            writer.write(kind)
            writer.writeCounted(body)
        }
        return writer.bytes
    }

    /// Leaves out answers of an unknown kind.
    public init(decoding bytes: Bytes) throws(DecodingFailure) {
        var reader = ByteReader(bytes)
        own = try MemberReport(decoding: try reader.readCounted("report"))
        answers = [:]
        while !reader.isAtEnd {
            let id: UInt64 = try reader.readVarint("member id")
            let kind: UInt8 = try reader.readByte("answer kind")
            let body: Bytes = try reader.readCounted("answer")
            switch kind {
            case 1: answers[id] = .report(try MemberReport(decoding: body))
            case 3: answers[id] = .failure(String(decoding: body, as: UTF8.self))
            default: break
            }
        }
    }
}
