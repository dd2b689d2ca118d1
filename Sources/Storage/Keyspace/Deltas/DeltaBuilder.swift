package import Basics

/// Carries out the instructions of a `ByteDelta` on a base that comes in parts, so that nobody has
/// to put the base together first.
package struct DeltaBuilder {
    private struct Run {
        var source: Range<Int>
        var target: Int
    }

    private var bytes: Bytes
    /// What is copied from the base, by where it begins there.
    private var runs: ArraySlice<Run>
    private let baseBytes: Int
    private var takenBytes: Int = 0

    /// Fails unless the instructions fit a base of that length, and build exactly `count` bytes.
    package init?(_ instructions: Bytes, baseBytes: Int, count: Int) {
        var reader = ByteReader(instructions)
        var (literals, runs, end): ([Run], [Run], Int) = ([], [], 0)
        while !reader.isAtEnd {
            guard let literal = try? Int(clamping: reader.readVarint("length of a literal")),
                case let first = reader.offset,
                (try? reader.skip("literal", count: literal)) != nil,
                let start = try? Int(clamping: reader.readVarint("offset")),
                let length = try? Int(clamping: reader.readVarint("length")),
                length <= baseBytes - start, literal + length <= count - end
            else { return nil }
            literals.append(Run(source: first..<first + literal, target: end))
            runs.append(Run(source: start..<start + length, target: end + literal))
            end += literal + length
        }
        guard end == count else { return nil }
        runs.sort { $0.source.lowerBound < $1.source.lowerBound }
        (self.runs, self.baseBytes) = (runs[...], baseBytes)
        // The runs and the literals cover every byte, and nobody sees any before they have.
        bytes = unsafe Bytes(unsafeUninitializedCapacity: count) { $1 = count }
        unsafe instructions.withUnsafeBytes { raw in
            for run in literals { unsafe copy(.init(rebasing: raw[run.source]), to: run.target) }
        }
    }

    /// Nil until all of the base has come.
    package var value: Bytes? { takenBytes == baseBytes ? bytes : nil }

    /// Takes the next part of the base.
    package mutating func take(_ part: UnsafeRawBufferPointer) {
        let span: Range<Int> = takenBytes..<takenBytes + part.count
        runs = runs.drop { $0.source.upperBound <= span.lowerBound }
        for run in runs.prefix(while: { $0.source.lowerBound < span.upperBound }) {
            let shared: Range<Int> = run.source.clamped(to: span)
            guard !shared.isEmpty else { continue }
            let piece = unsafe part.dropFirst(shared.lowerBound - takenBytes).prefix(shared.count)
            unsafe copy(
                .init(rebasing: piece), to: run.target + shared.lowerBound - run.source.lowerBound)
        }
        takenBytes = span.upperBound
    }

    private mutating func copy(_ source: UnsafeRawBufferPointer, to offset: Int) {
        unsafe bytes.withUnsafeMutableBytes { raw in
            unsafe UnsafeMutableRawBufferPointer(rebasing: raw[offset...]).copyMemory(from: source)
        }
    }
}
