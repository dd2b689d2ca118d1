import Basics
package import Keyspace

/// A program whose processes take the place of a simulation's own clients.
package protocol SimulatedApplication: AnyObject {
    /// One for each process.
    var processNames: [String] { get }

    /// Prepares a new life of a process. Its code first runs in `settle`.
    func start(_ process: ClientProcess)

    /// Runs the processes' code until all of it waits for the simulation.
    func settle() throws(Violation)

    /// Is called with the keys, in their order, after each committed change.
    func check(_ keys: [KeyValue], revision: Int64) throws(Violation)

    /// What has yet to become true once the faults have ended; nil if nothing.
    func unmetGoal(_ keys: [KeyValue], revision: Int64) throws(Violation) -> String?
}

/// What can happen to an application's processes and to their requests.
package enum ClientFault: String, CaseIterable, Sendable {
    case killClient, pauseClient, isolateClient, lostAnswer, lateRequest

    static let ofProcesses: [ClientFault] = [.killClient, .pauseClient, .isolateClient]

    var summary: String {
        switch self {
        case .killClient: "is killed"
        case .pauseClient: "stands still"
        case .isolateClient: "reaches no replica"
        case .lostAnswer: "gets no answer to a request that has arrived"
        case .lateRequest: "sends a request that arrives late"
        }
    }
}

/// An application, and the conditions under which it runs.
package struct ApplicationPlan {
    /// The faults of the store that stay within its guarantees, and those of the clients.
    package static let faultNames: [String] =
        ClientFault.allCases.map(\.rawValue)
        + Catalog.faults.map(\.name).filter { !["wrongState", "rush", "hungDisk"].contains($0) }

    let application: any SimulatedApplication
    /// Each seed draws some of these.
    let faults: [String]
    let faultMilliseconds: UInt64
    /// Nil keeps all history.
    let keptRevisions: Int64?

    package init(
        _ application: any SimulatedApplication, faults: [String], faultMilliseconds: UInt64,
        keptRevisions: Int64?
    ) {
        (self.application, self.faults) = (application, faults)
        (self.faultMilliseconds, self.keptRevisions) = (faultMilliseconds, keptRevisions)
    }

    package func steering(replicas: Int) throws(Steering.Refusal) -> Steering {
        // Not the kinds of faults, with which their special cases would go: see `Scenario.keep`.
        let others: [String] = Catalog.faults.map(\.name).filter {
            !faults.contains($0) && FaultKind(rawValue: $0) == nil
        }
        return try Steering(without: others + ["watchers", "limits", "users"], replicas: replicas)
    }
}

/// What a simulation keeps for an application.
final class ApplicationState {
    let plan: ApplicationPlan
    var draws: ClientFaultDraws
    /// The present life of each process.
    var processes: [ClientProcess] = []
    /// Who waits for the reply to an operation.
    var listeners: [Int: (ClientReply) -> Void] = [:]
    /// A pause may outlast a lease of this length.
    var longestLeaseSeconds: UInt64 = 0
    /// When the last pause or isolation of a process ends.
    var disturbedUntil: UInt64 = 0

    init(_ plan: ApplicationPlan, seed: UInt64) {
        (self.plan, draws) = (plan, ClientFaultDraws(seed: seed, allowed: plan.faults))
    }

    func name(of process: Int) -> String { plan.application.processNames[process] }
}
