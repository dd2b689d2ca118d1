import Basics

/// An answer that is put together of bytes and of ranges, of which the large ones are read only
/// when the client takes them.
struct JoinedAnswer {
    enum Part: Sendable {
        case bytes(Bytes)
        case keys(any RangePieces)
    }

    private var parts: [Part] = []
    /// What comes behind the parts.
    private var written = Bytes()
    /// Of all of it.
    private(set) var bytes = 0

    mutating func add(_ bytes: Bytes) {
        written += bytes
        self.bytes += bytes.count
    }

    mutating func add(_ range: RangeAnswer) {
        switch range {
        case .whole(_, let keys): add(keys)
        case .pieces(let pieces): add(pieces)
        }
    }

    mutating func add(_ inner: JoinedAnswer) {
        for part in inner.parts {
            switch part {
            case .bytes(let bytes): add(bytes)
            case .keys(let pieces): add(pieces)
            }
        }
        add(inner.written)
    }

    private mutating func add(_ pieces: any RangePieces) {
        endPart()
        parts.append(.keys(pieces))
        bytes += pieces.summary.bytes
    }

    private mutating func endPart() {
        if !written.isEmpty { parts.append(.bytes(written)) }
        written = []
    }

    /// All of it; in pieces if one of its ranges is.
    consuming func whole(revision: Int64) -> RangeAnswer {
        let summary = RangeSummary(revision: revision, more: false, count: 0, bytes: bytes)
        if parts.isEmpty { return .whole(summary, written) }
        endPart()
        return .pieces(JoinedPieces(parts, summary))
    }
}
