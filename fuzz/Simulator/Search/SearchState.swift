/// The members and their history, in the numbers of `SearchMoves`.
struct SearchCluster: Numbered {
    static let absent: UInt32 = .max

    private var lanes: SIMD8<UInt32> = SIMD8(repeating: Self.absent)

    /// The member with the id `slot + 1`.
    subscript(slot: Int) -> UInt32 {
        get { lanes[slot] }
        set { lanes[slot] = newValue }
    }

    var history: UInt32 {
        get { lanes[SearchBounds.membersMax] }
        set { lanes[SearchBounds.membersMax] = newValue }
    }

    var digest: UInt64 {
        var hash = TraceHash()
        for pair in 0..<3 { hash.add(UInt64(lanes[2 * pair]) << 32 | UInt64(lanes[2 * pair + 1])) }
        return hash.value
    }

    /// Picks one of several mirror images. Any order is sound. In this one the follower whose
    /// state was met later comes first, so short paths name member 2 before member 3.
    func precedes(_ other: SearchCluster) -> Bool {
        for lane in lanes.indices where lanes[lane] != other.lanes[lane] {
            return lanes[lane] > other.lanes[lane]
        }
        return false
    }
}

/// Up to three messages in flight, in 19 bits each. Some may be equal. No message has the number 0.
struct SearchNetwork: Equatable {
    static let numberMax: UInt32 = 1 << 19 - 1

    fileprivate(set) var bits: UInt64 = 0

    /// The messages in falling order, and then 0.
    subscript(position: Int) -> UInt32 {
        UInt32(truncatingIfNeeded: bits &>> (19 &* position)) & Self.numberMax
    }

    var count: Int { (UInt64.bitWidth - bits.leadingZeroBitCount + 18) / 19 }

    /// Whether each of the other's messages is here at least as often.
    @inline(__always) func contains(_ other: SearchNetwork) -> Bool {
        var rest: SearchNetwork = other
        for position in 0..<3 { rest.bits &>>= self[position] == rest[0] ? 19 : 0 }
        return rest.bits == 0
    }

    func removing(at position: Int) -> SearchNetwork {
        let greater: UInt64 = 1 << (19 * position) - 1
        return SearchNetwork(bits: bits & greater | bits >> 19 & ~greater)
    }

    /// There must be room for the message.
    func adding(_ message: UInt32) -> SearchNetwork {
        let shift: UInt64 = message > self[0] ? 0 : message > self[1] ? 19 : 38
        let greater: UInt64 = bits & (1 << shift - 1)
        return SearchNetwork(bits: greater | UInt64(message) << shift | (bits - greater) << 19)
    }

    @inline(__always) func map(_ transform: (UInt32) -> UInt32) -> SearchNetwork {
        var network = SearchNetwork()
        for position in 0..<count { network = network.adding(transform(self[position])) }
        return network
    }
}

/// How often each counted event may still happen. A counter has four bits, and a spare one above.
struct SearchBudget: Equatable {
    private static let spareBits: UInt64 = 0x1084_2108_4210

    private var bits: UInt64 = 0

    init(_ bounds: SearchBounds) {
        for name in SearchBounds.Name.allCases
        where name.isCounted && bounds[name] != SearchBounds.unlimited {
            bits |= UInt64(bounds[name]) << (5 * name.rawValue)
        }
    }

    /// Counts an event. False if its bound is used up.
    mutating func spend(_ name: SearchBounds.Name) -> Bool {
        guard bits >> (5 * name.rawValue) & 15 > 0 else { return false }
        bits -= 1 << (5 * name.rawValue)
        return true
    }

    /// Whether no counter is below the other's. One that is would borrow its spare bit.
    func covers(_ other: SearchBudget) -> Bool {
        ((bits | Self.spareBits) &- other.bits) & Self.spareBits == Self.spareBits
    }
}

/// Which steps the partial-order reduction lets follow a state.
struct SearchTurn: Equatable {
    static let anybody: SearchTurn = SearchTurn(bits: 63)
    /// The path is at its end, where only steps that can wait follow, and their messages are lost.
    static let ending: SearchTurn = SearchTurn(bits: 32)
    static let nobody: SearchTurn = SearchTurn(bits: 0)

    /// One for each member that may move, and one for the ending.
    fileprivate let bits: UInt64

    /// Such a state lies between a step that has waited and the step that needs it.
    var isPassing: Bool { bits & Self.ending.bits == 0 }

    func includes(_ slot: Int) -> Bool { bits >> slot & 1 == 1 }

    func adding(_ slot: Int) -> SearchTurn { SearchTurn(bits: bits | 1 << slot) }
}

/// All of a state besides its cluster, in 16 bytes. Many states share one cluster.
struct SearchContext: Equatable {
    private let bits: UInt64
    let budget: SearchBudget

    init(_ network: SearchNetwork, _ budget: SearchBudget, _ turn: SearchTurn) {
        (bits, self.budget) = (turn.bits << 57 | network.bits, budget)
    }

    var network: SearchNetwork { SearchNetwork(bits: bits & (1 << 57 - 1)) }
    var turn: SearchTurn { SearchTurn(bits: bits >> 57) }

    /// An arbitrary order of contexts with one budget, which picks one of several mirror images.
    func precedes(_ other: SearchContext) -> Bool { bits < other.bits }

    /// Whether every path from the other context is also one from this context.
    @inline(__always) func covers(_ other: SearchContext) -> Bool {
        network.contains(other.network) && budget.covers(other.budget)
            && other.turn.bits & ~turn.bits == 0
    }
}

/// One member takes one input.
struct SearchStep {
    var slot: Int
    var input: UInt32
}

/// How a state was first reached, in 8 bytes.
struct SearchOrigin {
    /// The number of the state before.
    let parent: UInt32
    private let bits: UInt32

    init(parent: UInt32, _ step: SearchStep, mirror: Int) {
        (self.parent, bits) = (parent, step.input << 8 | UInt32(mirror << 3 | step.slot))
    }

    var step: SearchStep { SearchStep(slot: Int(bits & 7), input: bits >> 8) }
    /// The renaming that was applied after the step.
    var mirror: Int { Int(bits >> 3 & 31) }
}

/// A state that a step has led to.
struct SearchState {
    var cluster: SearchCluster
    var context: SearchContext
    var origin: SearchOrigin
}
