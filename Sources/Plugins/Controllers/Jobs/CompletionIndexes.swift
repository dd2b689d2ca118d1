/// A set of completion indexes, written as in `1,3-5`.
package struct CompletionIndexes: CustomStringConvertible {
    /// Ascending, with gaps between them.
    private var ranges: [Range<Int64>] = []

    /// Leaves out what does not parse and what is not below `end`.
    package init(_ text: String, below end: Int64) {
        for item in text.split(separator: ",") {
            let bounds: [Int64] = item.split(separator: "-").compactMap { Int64($0) }
            guard let first = bounds.first, let last = bounds.last, first <= last, first < end
            else { continue }
            insert(first..<min(last, end - 1) + 1)
        }
    }

    package var count: Int64 { ranges.reduce(0) { $0 + Int64($1.count) } }

    package var description: String {
        ranges.map { range -> String in
            if range.count == 1 { return String(range.lowerBound) }
            return "\(range.lowerBound)\(range.count == 2 ? "," : "-")\(range.upperBound - 1)"
        }.joined(separator: ",")
    }

    package func contains(_ index: Int64) -> Bool { firstAbsent(from: index) != index }

    package func firstAbsent(from index: Int64) -> Int64 {
        let position: Int = firstRange(reaching: index)
        guard position < ranges.count, ranges[position].contains(index) else { return index }
        return ranges[position].upperBound
    }

    package mutating func insert(_ index: Int64) { insert(index..<index + 1) }

    package func union(_ other: CompletionIndexes) -> CompletionIndexes {
        var result: CompletionIndexes = self
        for range in other.ranges { result.insert(range) }
        return result
    }

    private mutating func insert(_ range: Range<Int64>) {
        let start: Int = firstRange(reaching: range.lowerBound)
        let touched: ArraySlice<Range<Int64>> = ranges[start...].prefix {
            $0.lowerBound <= range.upperBound
        }
        let lower: Int64 = min(range.lowerBound, touched.first?.lowerBound ?? .max)
        let upper: Int64 = max(range.upperBound, touched.last?.upperBound ?? .min)
        ranges.replaceSubrange(touched.indices, with: [lower..<upper])
    }

    private func firstRange(reaching index: Int64) -> Int {
        var (low, high): (Int, Int) = (0, ranges.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if ranges[middle].upperBound < index { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
