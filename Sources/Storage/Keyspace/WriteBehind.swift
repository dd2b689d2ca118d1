import CMartlet

/// Hands a growing file to the disk in pieces, so that the sync at its end has little left to do.
public struct WriteBehind {
    private static let pieceBytes: Int64 = 8 << 20

    private var startedBytes: Int64 = 0

    public init() {}

    /// Makes nothing durable. A write that fails is reported by the file's next sync.
    public mutating func advance(_ descriptor: Int32, to fileBytes: Int64) {
        let end: Int64 = fileBytes - fileBytes % Self.pieceBytes
        guard end > startedBytes else { return }
        martlet_start_write_back(descriptor, startedBytes, end - startedBytes)
        startedBytes = end
    }
}
