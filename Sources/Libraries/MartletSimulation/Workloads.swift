import Basics
import CClockWatch
import Simulator
import Store

/// Runs a world's processes as tasks on the simulation's thread, and judges the store's keys.
final class Workloads: SimulatedApplication {
    private struct Life {
        let backend: ProcessBackend
        let task: Task<Void, Never>
    }

    /// More jobs than this without a wait are a loop that never waits.
    private static let jobsMax: Int = 1_000_000

    let processNames: [String]
    /// Whether the violation is that code has left the simulation.
    private(set) var hasEscaped: Bool = false

    private let world: SimulatedWorld
    private var lives: [Life] = []
    /// Those that have not ended.
    private var running: [ProcessBackend] = []
    /// The first error of a process that no correct program would throw.
    private let failure: Locked<String?> = Locked(nil)

    init(_ world: SimulatedWorld) {
        self.world = world
        processNames = world.processes.map(\.name)
    }

    func start(_ process: ClientProcess) {
        let (backend, own) = (ProcessBackend(process), world.processes[process.number])
        let store = SimulatedStore(
            handle: StoreHandle(backend), copy: own.copy, restarts: process.life, failure: failure,
            name: own.name)
        let task: Task<Void, Never> = Task(executorPreference: backend) { [failure] in
            do {
                try await own.body(store)
                process.exit(failure: nil)
            } catch {
                let isPassing: Bool =
                    (error as? EmbeddedStoreError)?.isPassing ?? (error is TransactionConflict)
                if !isPassing { failure.withLock { $0 = $0 ?? "\(own.name) fails: \(error)" } }
                process.exit(failure: "\(error)")
            }
        }
        lives.append(Life(backend: backend, task: task))
        running.append(backend)
    }

    func settle() throws(Violation) {
        var (jobs, isBusy): (Int, Bool) = (0, true)
        while isBusy {
            isBusy = false
            for backend in running {
                let clockReads: UInt = martlet_clock_reads()
                while backend.process.isAwake, jobs < Self.jobsMax, backend.runOneJob() {
                    (jobs, isBusy) = (jobs + 1, true)
                }
                try requireConfined(backend, hasReadClock: martlet_clock_reads() != clockReads)
                guard jobs < Self.jobsMax else {
                    throw .correctness("\(name(of: backend)) loops without waiting for anything")
                }
            }
        }
        running.removeAll { $0.process.hasEnded }
        if let text: String = failure.withLock({ $0 }) { throw .correctness(text) }
    }

    func check(_ keys: [KeyValue], revision: Int64) throws(Violation) {
        let state = StoreState(sorted: keys, revision: revision)
        if let text: String = try firstBroken(of: world.invariants, in: state) {
            throw .correctness("the invariant \"\(text)\" is broken at revision \(revision)")
        }
    }

    func unmetGoal(_ keys: [KeyValue], revision: Int64) throws(Violation) -> String? {
        for life in lives { try requireConfined(life.backend, hasReadClock: false) }
        if world.goals.isEmpty {
            let finished: Set<Int> = Set(
                lives.map(\.backend.process).filter(\.isFinished).map(\.number))
            return processNames.indices.first { !finished.contains($0) }.map {
                "the world has no `eventually`, and \(processNames[$0]) has not returned"
            }
        }
        return try firstBroken(of: world.goals, in: StoreState(sorted: keys, revision: revision))
            .map { "\"\($0)\" is still not true" }
    }

    /// After the run, lets all tasks end, those of killed processes too. Until now these have stood
    /// still, so that their cleanup could not affect the run.
    func unwind() {
        for life in lives {
            life.task.cancel()
            var jobs: Int = 0
            repeat {
                while jobs < Self.jobsMax / 100, life.backend.runOneJob() { jobs += 1 }
            } while jobs < Self.jobsMax / 100 && life.backend.process.failWaits()
        }
        (lives, running) = ([], [])
    }

    private func name(of backend: ProcessBackend) -> String { processNames[backend.process.number] }

    private func requireConfined(_ backend: ProcessBackend, hasReadClock: Bool) throws(Violation) {
        guard hasReadClock || backend.hasStrayed else { return }
        hasEscaped = true
        let deed: String =
            hasReadClock
            ? "reads a real clock, as Task.sleep, Date, ContinuousClock and a failing #expect do."
                + " Use store.clock and store.require"
            : "runs on another thread, as Task {}, DispatchQueue, the main actor and real IO do."
                + " Use a task group or async let"
        throw .correctness("\(name(of: backend)) escapes the simulation: it \(deed)")
    }

    private func firstBroken(
        of conditions: [SimulatedWorld.Condition], in state: StoreState
    ) throws(Violation) -> String? {
        for condition in conditions {
            do { if try !condition.holds(state) { return condition.text } } catch {
                throw .correctness(
                    "\"\(condition.text)\" throws at revision \(state.revision): \(error)")
            }
        }
        return nil
    }
}
