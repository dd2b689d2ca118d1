public import Basics

/// Keys in order, to be searched.
public struct SortedKeys {
    let keys: [Bytes]

    /// - Parameter keys: in order.
    public init(_ keys: [Bytes]) {
        self.keys = keys
    }

    /// The first place whose key is not before this one.
    func place(of key: Bytes) -> Int {
        var (low, high) = (0, keys.count)
        while low < high {
            let middle = (low + high) / 2
            if isOrderedBefore(keys[middle], key) { low = middle + 1 } else { high = middle }
        }
        return low
    }

    public func places(of range: KeyRange) -> Range<Int> {
        let start = place(of: range.start)
        let end =
            switch range.end {
            case .single: place(of: range.start + [0])
            case .before(let bound): place(of: bound)
            case .unbounded: keys.count
            }
        return start..<max(start, end)
    }
}
