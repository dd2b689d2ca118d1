/// Divides what is added to a file into pieces of equal size.
package struct FileGrowth {
    package static let pieceBytes: Int64 = 4 << 20

    private var end: Int64?

    package init() {}

    /// The whole pieces added since the previous call. A file that has shrunk counts as a new one.
    package mutating func pieces(fileBytes: Int64) -> [Range<Int64>] {
        let start: Int64 = min(end ?? fileBytes, fileBytes)
        let pieces: [Range<Int64>] = stride(
            from: start, through: fileBytes - Self.pieceBytes, by: Int(Self.pieceBytes)
        ).map { $0..<$0 + Self.pieceBytes }
        end = pieces.last?.upperBound ?? start
        return pieces
    }
}
