import Basics

/// About the memory of what the path of a transaction puts, by range. No key is put twice.
struct PutSizes {
    private let keys: SortedKeys
    /// Of the keys before each place.
    private let sums: [Int]

    init(_ path: TransactionPath) {
        var puts: [PutRequest] = []
        Self.collect(path, &puts)
        puts.sort { isOrderedBefore($0.key, $1.key) }
        keys = SortedKeys(puts.map(\.key))
        var (sums, sum) = ([0], 0)
        for put in puts {
            sum += RangeSelection.keyBytes + put.key.count + put.value.count
            sums.append(sum)
        }
        self.sums = sums
    }

    private static func collect(_ path: TransactionPath, _ puts: inout [PutRequest]) {
        for step in path.steps {
            switch step {
            case .put(let put): puts.append(put)
            case .transaction(let path): collect(path, &puts)
            case .range, .deleteRange: continue
            }
        }
    }

    func bytes(in range: KeyRange) -> Int {
        let places = keys.places(of: range)
        return sums[places.upperBound] - sums[places.lowerBound]
    }
}
