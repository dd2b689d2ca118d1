import Basics

/// The seats and queues of one priority level. Requests are known by their tickets.
public struct PriorityLevel: Sendable {
    public struct Limits: Sendable {
        public var seats: Int = 1
        public var lendable: Int = 0
        public var borrowable: Int = .max
        /// With 0, a request that finds no seat is rejected.
        public var queues: Int = 0
        public var handSize: Int = 1
        public var queueLength: Int = 0

        public init() {}
    }

    public enum Arrival: Sendable { case seated, queued, rejected }

    /// Whatever the configuration says.
    private static let waitingMax: Int = 10_000

    public var limits: Limits = Limits()
    public private(set) var borrowed: Int = 0
    public private(set) var occupied: Int = 0
    /// The most seats that were wanted at once since `share`.
    private var peak: Int = 0
    private var wanted: Int = 0
    private var running: [UInt64: Int] = [:]
    private var waiting: [UInt64: (queue: Int, width: Int)] = [:]
    /// Only those that are not empty, which take turns.
    private var queues: [Int: [UInt64]] = [:]
    private var turns: [Int] = []

    public init() {}

    public var waitingCount: Int { waiting.count }
    public var isIdle: Bool { wanted == 0 }

    /// A flow may use a few queues that its hash picks, and joins the shortest. A flood fills only
    /// those, and another flow almost always has a different one.
    public mutating func arrive(_ ticket: UInt64, flow: UInt64, width asked: Int) -> Arrival {
        let width: Int = max(1, min(asked, limits.seats / 6))
        peak = max(peak, wanted + width)
        if waiting.isEmpty, fits(width) {
            running[ticket] = width
            occupied += width
            wanted += width
            return .seated
        }
        var random = SeededRandom(seed: flow)
        var hand: [Int] = []
        while hand.count < min(limits.handSize, limits.queues, 64) {
            let queue = Int(random.next() % UInt64(limits.queues))
            if !hand.contains(queue) { hand.append(queue) }
        }
        guard let queue: Int = hand.min(by: { length($0) < length($1) }),
            length(queue) < limits.queueLength, waiting.count < Self.waitingMax
        else { return .rejected }
        if queues[queue] == nil { turns.append(queue) }
        queues[queue, default: []].append(ticket)
        waiting[ticket] = (queue, width)
        wanted += width
        return .queued
    }

    /// Ends a running or waiting request. Call `dispatch` afterwards.
    public mutating func leave(_ ticket: UInt64) {
        if let width: Int = running.removeValue(forKey: ticket) {
            occupied -= width
            wanted -= width
        } else if let (queue, width) = waiting.removeValue(forKey: ticket) {
            wanted -= width
            queues[queue]?.removeAll { $0 == ticket }
            guard length(queue) == 0 else { return }
            queues[queue] = nil
            turns.removeAll { $0 == queue }
        }
    }

    /// Seats the waiting requests that fit, and returns them.
    public mutating func dispatch() -> [UInt64] {
        var started: [UInt64] = []
        while let queue: Int = turns.first, let ticket: UInt64 = queues[queue]?.first,
            let width: Int = waiting[ticket]?.width, fits(width)
        {
            turns.removeFirst()
            queues[queue]?.removeFirst()
            if length(queue) == 0 { queues[queue] = nil } else { turns.append(queue) }
            waiting[ticket] = nil
            running[ticket] = width
            occupied += width
            started.append(ticket)
        }
        return started
    }

    public mutating func forgetDemand() { peak = wanted }

    /// Divides the lendable seats that were not needed since the previous call among the levels
    /// that lacked some. A lender can use its own seats at any time.
    public static func share(_ levels: inout [String: PriorityLevel]) {
        var spare: Int = 0
        var needs: [(name: String, seats: Int)] = []
        for (name, level) in levels {
            let excess: Int = level.peak - level.limits.seats
            spare += max(0, min(level.limits.lendable, -excess))
            needs.append((name, max(0, min(level.limits.borrowable, excess))))
        }
        for (index, need) in needs.sorted(by: { $0.seats < $1.seats }).enumerated() {
            let given: Int = min(need.seats, spare / (needs.count - index))
            spare -= given
            levels[need.name]?.borrowed = given
            levels[need.name]?.forgetDemand()
        }
    }

    private func length(_ queue: Int) -> Int { queues[queue]?.count ?? 0 }

    private func fits(_ width: Int) -> Bool {
        occupied == 0 || occupied + width <= limits.seats + borrowed
    }
}
