package import Basics

/// Where a change stands in history: revision, and number within the revision.
package struct RecordPosition: Sendable, Hashable, Comparable {
    package var revision: Int64
    package var sub: UInt32

    package init(revision: Int64, sub: UInt32) { (self.revision, self.sub) = (revision, sub) }

    package static let none = RecordPosition(revision: 0, sub: 0)

    /// The first position behind this one.
    package var next: RecordPosition { RecordPosition(revision: revision, sub: sub &+ 1) }

    /// Above every change of a revision, and of those before.
    static func end(of revision: Int64) -> RecordPosition {
        RecordPosition(revision: revision == Int64.max ? revision : revision + 1, sub: 0)
    }

    package static func < (left: RecordPosition, right: RecordPosition) -> Bool {
        (left.revision, left.sub) < (right.revision, right.sub)
    }
}

/// Key of the record table: position and chunk number, big-endian, so that records sort by
/// position. 16 bytes.
package struct RecordKey: BitwiseCopyable, Equatable {
    private let revisionBigEndian: Int64
    private let subBigEndian: UInt32
    private let chunkBigEndian: UInt32

    package static let bytes = 16
    /// Set in the chunk numbers of a delta record, so that a table key only ever has one value.
    private static var deltaBit: UInt32 { 1 << 31 }

    package init(_ position: RecordPosition, chunk: UInt32 = 0, isDelta: Bool = false) {
        revisionBigEndian = position.revision.bigEndian
        subBigEndian = position.sub.bigEndian
        chunkBigEndian = (isDelta ? chunk | Self.deltaBit : chunk).bigEndian
    }

    package init?(_ raw: UnsafeRawBufferPointer) {
        guard raw.count == Self.bytes else { return nil }
        self = unsafe raw.loadUnaligned(as: RecordKey.self)
    }

    package var position: RecordPosition {
        RecordPosition(
            revision: Int64(bigEndian: revisionBigEndian), sub: UInt32(bigEndian: subBigEndian))
    }
    package var chunk: UInt32 { UInt32(bigEndian: chunkBigEndian) & ~Self.deltaBit }
    package var isDelta: Bool { UInt32(bigEndian: chunkBigEndian) & Self.deltaBit != 0 }

    package func encode() -> Bytes { unsafe withUnsafeBytes(of: self) { unsafe Bytes($0) } }
}
