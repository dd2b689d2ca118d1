import Basics
import Host
import Simulator

/// Runs your code against simulated replicas of the real store, under faults and in simulated time.
///
/// ```swift
/// @Test func noIncrementIsLost() async throws {
///     try await StoreSimulation().run { world in
///         world.workload("counter", copies: 3) { store in try await increment(in: store) }
///         world.eventually("all have counted") { try $0.get(count) == 3 }
///     }
/// }
/// ```
///
/// Each seed draws its own faults, and always gives the same run.
public struct StoreSimulation: Sendable {
    /// The names of all faults: first those of your processes, then those of the replicas.
    public static let allFaults: [String] = ApplicationPlan.faultNames

    public var seeds: ClosedRange<UInt64>
    /// The faults from which each seed draws.
    public var faults: [String]
    /// For how long faults strike, in simulated time.
    public var faultTime: Duration
    /// At the beginning, from 1 to 7.
    public var replicas: Int
    /// Older history is compacted meanwhile; nil keeps it all.
    public var keptRevisions: Int?
    /// Where the HTML report of a failing seed is written. Without one, it goes to a new file in
    /// the temporary folder.
    public var report: String?
    /// Gets a line for each event of every seed.
    public var trace: (@Sendable (String) -> Void)?

    public init(
        seeds: ClosedRange<UInt64> = 1...100, faults: [String] = StoreSimulation.allFaults,
        faultTime: Duration = .seconds(20), replicas: Int = 3, keptRevisions: Int? = nil,
        report: String? = nil, trace: (@Sendable (String) -> Void)? = nil
    ) {
        (self.seeds, self.faults, self.faultTime) = (seeds, faults, faultTime)
        (self.replicas, self.keptRevisions) = (replicas, keptRevisions)
        (self.report, self.trace) = (report, trace)
    }

    /// Runs the seeds in turn, and throws a `SimulationFailure` for the first that fails.
    ///
    /// - Parameter setUp: describes the world. It is called anew for each run, so make in it all
    ///   state that the workloads and conditions share.
    @discardableResult
    public func run(
        _ setUp: @escaping @Sendable (SimulatedWorld) -> Void
    ) async throws -> SimulationSummary {
        try validate()
        let isCancelled: Locked<Bool> = Locked(false)
        return try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                // The run blocks its thread, and tells the code that escapes it by that thread.
                _ = OSThread.start("simulation") {
                    let search = SeedSearch(settings: self, setUp: setUp)
                    continuation.resume(
                        with: Result { try search.run { isCancelled.withLock { $0 } } })
                }
            }
        } onCancel: {
            isCancelled.withLock { $0 = true }
        }
    }

    var faultMilliseconds: Int { Int(clamping: faultTime.attoseconds / 1_000_000_000_000_000) }

    private func validate() throws(SimulationFailure) {
        if let name: String = faults.first(where: { !Self.allFaults.contains($0) }) {
            let known: String = Self.allFaults.joined(separator: ", ")
            throw .setUp("there is no fault \"\(name)\"; the faults are \(known)")
        }
        guard (1...7).contains(replicas) else { throw .setUp("replicas must be from 1 to 7") }
        guard keptRevisions ?? 1 > 0 else { throw .setUp("keptRevisions must be positive") }
        guard (Duration.zero ... .seconds(86_400)).contains(faultTime) else {
            throw .setUp("faultTime must be between zero and a day")
        }
    }
}

/// What the seeds of a simulation that has passed have done together.
public struct SimulationSummary: Sendable, Hashable {
    public internal(set) var requests: Int = 0
    public internal(set) var simulatedTime: Duration = .zero
    /// Of every event. The same code and seeds give the same hash in every process.
    public internal(set) var traceHash: UInt64 = 0
}

/// Why a simulation has failed. Its description says how to replay it.
public struct SimulationFailure: Error, CustomStringConvertible {
    public enum Kind: Sendable {
        /// An invariant is broken, or a workload has thrown an error.
        case violation
        /// A condition of `eventually` has not come true.
        case noProgress
        /// A workload uses something that the simulation does not control.
        case escape
        /// The settings or the world cannot be run.
        case setUp
    }

    public let kind: Kind
    public let message: String
    /// One seed, with the fewest faults that were found to fail in the same way.
    public var replay: StoreSimulation?
    /// The path of the HTML report of that run.
    public var report: String?

    static func setUp(_ message: String) -> Self { Self(kind: .setUp, message: message) }

    public var description: String {
        guard let replay else { return message }
        let lines: [String?] = [
            "seed \(replay.seeds.lowerBound): \(message)", "to replay it: \(replay.sourceText)",
            report.map { "report: \($0)" },
        ]
        return lines.compactMap { $0 }.joined(separator: "\n")
    }
}

extension StoreSimulation {
    /// The Swift code that makes these settings.
    var sourceText: String {
        let arguments: [String?] = [
            "seeds: \(seeds)", faults == Self.allFaults ? nil : "faults: \(faults)",
            "faultTime: .milliseconds(\(faultMilliseconds))",
            replicas == 3 ? nil : "replicas: \(replicas)",
            keptRevisions.map { "keptRevisions: \($0)" },
        ]
        return "StoreSimulation(\(arguments.compactMap { $0 }.joined(separator: ", ")))"
    }
}
