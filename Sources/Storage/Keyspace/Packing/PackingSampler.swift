/// Gives up on values that hardly shrink, such as encrypted or base64 ones.
///
/// After such a chunk the next three stay plain without a try, then seven, and so on. So a record
/// costs few tries however long it is, and text that follows such a part is found again. The next
/// record begins afresh, unless many tries in a row have failed.
package struct PackingSampler: Sendable {
    /// Larger packed chunks take nearly as many pages as plain ones.
    private static let packedBytesMax: Int = RecordHeader.chunkBytesMax * 3 / 4
    private static let gapMax: Int = 63
    private static let failuresMax: Int = 8

    private var gap: Int = 0
    private var skipsLeft: Int = 0
    /// Since a chunk last shrank.
    private var failures: Int = 0

    package init() {}

    /// Whether to try the next chunk of a scan.
    package mutating func tries(beginsRecord: Bool) -> Bool {
        if beginsRecord, failures < Self.failuresMax { (gap, skipsLeft) = (0, 0) }
        guard skipsLeft > 0 else { return true }
        skipsLeft -= 1
        return false
    }

    /// Whether a chunk that was tried is worth moving. A short one always is, and proves nothing
    /// unless it has shrunk.
    package mutating func accepts(packedBytes: Int, of plainBytes: Int) -> Bool {
        guard packedBytes > Self.packedBytesMax else {
            if packedBytes <= plainBytes * 3 / 4 { self = PackingSampler() }
            return true
        }
        failures += 1
        gap = min(Self.gapMax, max(3, 2 * gap + 1))
        skipsLeft = gap
        return false
    }
}
