import Basics
@_exported public import MartletStore

/// The processes of one run of a simulation, and what must hold for the store's keys.
public final class SimulatedWorld {
    struct Process {
        let name: String
        let copy: Int
        let body: @Sendable (SimulatedStore) async throws -> Void
    }

    struct Condition {
        let text: String
        let holds: (StoreState) throws -> Bool
    }

    private(set) var processes: [Process] = []
    private(set) var invariants: [Condition] = []
    private(set) var goals: [Condition] = []

    /// Adds processes that run your code. They may be killed, paused or cut off whenever they wait.
    ///
    /// A process is started again after a kill, and after an error that a correct program can meet:
    /// `unavailable`, `lockLost`, `locked`, `leaseNotFound`, `compacted`, `noSpace` and
    /// `TransactionConflict`. Any other error fails the simulation. A process that returns stays
    /// finished.
    public func workload(
        _ name: String, copies: Int = 1,
        _ body: @escaping @Sendable (SimulatedStore) async throws -> Void
    ) {
        for copy in stride(from: 1, through: copies, by: 1) {
            processes.append(
                Process(name: copies == 1 ? name : "\(name) \(copy)", copy: copy, body: body))
        }
    }

    /// Adds a condition that must hold after every committed change, and at the end.
    public func invariant(_ text: String, _ holds: @escaping (StoreState) throws -> Bool) {
        invariants.append(Condition(text: text, holds: holds))
    }

    /// Adds a condition that must come true within two simulated minutes after the last fault.
    ///
    /// The run ends once all such conditions hold and every process has finished, or once they have
    /// held for five simulated seconds. In a world without one, every workload must return.
    public func eventually(_ text: String, _ holds: @escaping (StoreState) throws -> Bool) {
        goals.append(Condition(text: text, holds: holds))
    }
}

/// The store as one process of a simulation sees it.
public struct SimulatedStore: KeyValueStore {
    public let handle: StoreHandle
    /// Which of its workload's copies the process is, from 1 on.
    public let copy: Int
    /// How often the process has been started before.
    public let restarts: Int

    /// Why the seed has failed, if it has.
    let failure: Locked<String?>
    let name: String

    /// Unless the condition holds, fails the seed and throws. Catching that error changes nothing.
    public func require(_ condition: Bool, _ text: @autoclosure () -> String) throws {
        guard !condition else { return }
        let message: String = "\(name) fails: it is not true that \(text())"
        failure.withLock { $0 = $0 ?? message }
        throw SimulationFailure(kind: .violation, message: message)
    }
}
