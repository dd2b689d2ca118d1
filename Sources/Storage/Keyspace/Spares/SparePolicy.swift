/// Decides how many free pages LMDB may cycle through: enough for the recent transactions, and no
/// more. The others are spares.
package struct SparePolicy: Sendable {
    /// A step takes no more than this, because the writer may have to wait for each page's read.
    package static let pagesPerStep: Int = 64
    package static let stepsPerWindow: Int = 100
    /// With more entries in a window, the free pages will soon be needed.
    package static let quietEntriesMax: UInt64 = 500
    /// A small commit finds room in these, also after the pages that taking spares has used itself.
    private static let keptPagesMin: Int = 24
    private static let stepsPerLook: Int = 20

    private var steps: Int = 0
    private var windowIndex: UInt64
    private var wasBusy: Bool = false
    /// The largest demand of one transaction, in this window and in the one before.
    private var demands: (current: Int, previous: Int) = (0, 0)
    private(set) var isTaking: Bool = false

    package init(appliedIndex: UInt64) { windowIndex = appliedIndex }

    /// Counts a step, and returns whether the free list is worth a look.
    package mutating func step(appliedIndex: UInt64) -> Bool {
        steps += 1
        let isBusy: Bool = appliedIndex &- windowIndex > Self.quietEntriesMax
        if steps % Self.stepsPerWindow == 0 {
            (windowIndex, wasBusy, demands) = (appliedIndex, isBusy, (0, demands.current))
        }
        return !isBusy && !wasBusy && (isTaking || steps % Self.stepsPerLook == 0)
    }

    /// More ready pages than these make no difference to `surplus`.
    package var readyPagesMax: Int { 2 * keptPages + Self.pagesPerStep }

    private var keptPages: Int { max(Self.keptPagesMin, demands.current, demands.previous) }

    /// How many of the ready pages are to become spares now. What was just released does not.
    package mutating func surplus(ready: Int) -> Int {
        let pages: Int =
            isTaking || ready > 2 * keptPages
            ? min(Self.pagesPerStep, max(0, ready - keptPages)) : 0
        isTaking = pages == Self.pagesPerStep
        return pages
    }

    /// How many spares are to be released before a transaction that takes `demand` pages.
    ///
    /// - Parameter growth: the pages that the previous one added to the file in spite of spares,
    ///   because its demand was estimated too low or readers held the ready pages.
    package mutating func shortfall(demand: Int, ready: Int, growth: Int) -> Int {
        let wanted: Int = growth > 0 ? max(demand, ready) + 8 * growth : demand
        demands.current = max(demands.current, wanted)
        return ready < wanted ? wanted - ready + demand / 4 : 0
    }

    /// About how many pages a transaction takes. If that is too few, the file grows by the rest.
    package static func demand(of batch: [AppliedEntry], isCompacting: Bool) -> Int {
        let bytes: Int = batch.reduce(0) {
            $0 + Self.bytes(of: $1.command.unstamped) + $1.command.omittedBytes
        }
        // The paths from the roots come first, and the pages of records may be half empty.
        return (isCompacting || batch.isEmpty ? 64 : 12) + bytes / 2048
    }

    /// Each change also copies a leaf of two indexes.
    private static let changeBytes: Int = 4096

    private static func bytes(of command: Command) -> Int {
        switch command {
        case .transaction(let request): return bytes(of: request)
        case .commit(let request):
            return request.mutations.reduce(0) { sum, mutation in
                guard case .put(let key, let value, _) = mutation else { return sum + changeBytes }
                return sum + changeBytes + key.count + value.count
            }
        default: return changeBytes
        }
    }

    private static func bytes(of request: TransactionRequest) -> Int {
        func add(_ sum: Int, _ operation: Operation) -> Int {
            switch operation {
            case .range: sum
            case .put(let put): sum + changeBytes + put.key.count + put.value.count
            case .deleteRange: sum + changeBytes
            case .transaction(let nested): sum + bytes(of: nested)
            }
        }
        return max(request.success.reduce(0, add), request.failure.reduce(0, add))
    }
}
