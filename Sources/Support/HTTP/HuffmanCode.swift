/// The canonical Huffman codes of RFC 1951.
enum HuffmanCode {
    /// Four codes and the rest of a byte fit in a word.
    private static let bitsMax: Int = 14

    /// For each symbol, its code in the order of writing, above a byte with the code's length.
    /// That is 0 for a symbol that does not occur. At least two must occur.
    static func make(counts: [Int]) -> [UInt32] {
        let lengths: [Int] = lengths(counts: counts)
        var next = [UInt32](repeating: 0, count: bitsMax + 2)
        for length in lengths where length > 0 { next[length + 1] += 1 }
        for length in 1...bitsMax { next[length] = (next[length - 1] + next[length]) << 1 }
        return lengths.map { length in
            var reversed: UInt32 = 0
            for bit in 0..<length { reversed = reversed << 1 | next[length] >> bit & 1 }
            next[length] += 1
            return reversed << 8 | UInt32(length)
        }
    }

    private static func lengths(counts: [Int]) -> [Int] {
        let symbols: [Int] = counts.indices.filter { counts[$0] > 0 }
            .sorted { counts[$0] < counts[$1] }
        // The leaves and then the inner nodes, each in ascending order.
        var weights: [Int] = symbols.map { counts[$0] }
        var parents = [Int](repeating: 0, count: 2 * symbols.count - 1)
        var (leaf, inner): (Int, Int) = (0, symbols.count)
        for node in symbols.count..<parents.count {
            weights.append(0)
            for _ in 0..<2 {
                let isLeaf: Bool =
                    leaf < symbols.count && (inner == node || weights[leaf] <= weights[inner])
                let child: Int = isLeaf ? leaf : inner
                if isLeaf { leaf += 1 } else { inner += 1 }
                parents[child] = node
                weights[node] += weights[child]
            }
        }
        var depths = [Int](repeating: 0, count: parents.count)
        for node in parents.indices.dropLast().reversed() {
            depths[node] = depths[parents[node]] + 1
            // More even counts give a flatter tree.
            if depths[node] > bitsMax { return lengths(counts: counts.map { ($0 + 7) / 8 }) }
        }
        var result = [Int](repeating: 0, count: counts.count)
        for (symbol, depth) in zip(symbols, depths) { result[symbol] = depth }
        return result
    }
}
