import Documents

/// What one call may hold in memory, counted over all of its objects or items.
struct SizeBudget {
    static let answer: SizeBudget = SizeBudget(bytes: 32 << 20, values: 1_000_000)
    /// The stored and the new objects of an atomic apply.
    static let apply: SizeBudget = SizeBudget(bytes: 64 << 20, values: 4_000_000)
    /// The stored and the earlier objects of an undo.
    static let undo: SizeBudget = SizeBudget(bytes: 128 << 20, values: 4_000_000)

    private(set) var bytes: Int
    private(set) var values: Int

    var isSpent: Bool { bytes <= 0 || values <= 0 }

    /// The same budget, but no larger than this. A decoded value counts as 64 bytes.
    func limited(toBytes limit: Int) -> SizeBudget {
        SizeBudget(bytes: min(bytes, limit), values: min(values, limit / 64))
    }

    mutating func charge(_ json: JSON) {
        bytes -= json.bytes().count
        values -= Extent(json).nodes
    }
}
