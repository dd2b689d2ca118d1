/// A cluster and its network, in the numbers of `SearchMoves`.
struct SearchState: Hashable {
    static let absent: UInt32 = .max

    /// The members, and then the messages in flight in rising order.
    private var lanes: SIMD8<UInt32> = SIMD8(repeating: Self.absent)
    var history: UInt32
    /// Four bits for each bound that counts events.
    private var spent: UInt32 = 0

    init(history: UInt32) { self.history = history }

    /// The member with the id `slot + 1`.
    subscript(slot: Int) -> UInt32 {
        get { lanes[slot] }
        set { lanes[slot] = newValue }
    }

    subscript(message position: Int) -> UInt32 {
        get { lanes[SearchBounds.membersMax + position] }
        set { lanes[SearchBounds.membersMax + position] = newValue }
    }

    /// Counts an event. False if its bound is used up.
    mutating func spend(_ name: SearchBounds.Name, of bounds: SearchBounds) -> Bool {
        if bounds[name] == SearchBounds.unlimited { return true }
        guard spent >> (4 * name.rawValue) & 15 < bounds[name] else { return false }
        spent += 1 << (4 * name.rawValue)
        return true
    }

    /// Only the history, and the members whose bits are in the group.
    func restricted(to group: Int) -> SearchState {
        var part = SearchState(history: history)
        for slot in 0..<SearchBounds.membersMax where group >> slot & 1 == 1 {
            part[slot] = self[slot]
        }
        return part
    }

    func hash(into hasher: inout Hasher) {
        var hash = TraceHash()
        for lane in lanes.indices { hash.add(UInt64(lanes[lane])) }
        hash.add(UInt64(history) << 32 | UInt64(spent))
        hasher.combine(hash.value)
    }
}
