import Basics
import Glibc
package import Keyspace

/// One life of one process of an application: its clock, and its connection to the replicas.
///
/// Whatever it waits for is answered by an event of the simulation. A paused process gets its
/// answers when it goes on, and a killed one never does.
package final class ClientProcess: @unchecked Sendable {
    // Sendable because `world` refuses every thread but the simulation's.
    package let number: Int
    /// How often the process has been started before.
    package let life: Int

    var isRunning: Bool = false
    /// Its code has returned, so it is not started again.
    package private(set) var isFinished: Bool = false
    var pausedUntil: UInt64 = 0
    var isolatedUntil: UInt64 = 0
    /// The replica that it asks, until that fails it.
    var replica: Int?
    /// Of the newest answer.
    var seenRevision: Int64 = 0
    var watches: [SimulatedWatch] = []

    private var simulation: Simulation?
    private let thread: pthread_t = pthread_self()
    private let strayed: Locked<Bool> = Locked(false)
    /// How to fail each thing that it waits for.
    private var waits: [Int: () -> Void] = [:]
    private var lastWait: Int = 0

    init(_ simulation: Simulation, number: Int, life: Int) {
        (self.simulation, self.number, self.life) = (simulation, number, life)
    }

    package var isOnItsThread: Bool { pthread_equal(pthread_self(), thread) != 0 }

    /// Whether it was used from another thread, and so by code that the simulation does not run.
    package var hasStrayed: Bool { strayed.withLock { $0 } }

    package var hasEnded: Bool { simulation == nil }

    /// Whether its code may run now.
    package var isAwake: Bool { simulation.map { pausedUntil <= $0.now } ?? false }

    /// Nil once it has ended, and on any other thread.
    var world: Simulation? {
        guard isOnItsThread else {
            strayed.withLock { $0 = true }
            return nil
        }
        return simulation
    }

    /// Of the simulation, in microseconds.
    package var now: UInt64 { world?.now ?? 0 }

    package func randomBits() -> UInt64 { world?.random.next() ?? .random(in: .min ... .max) }

    /// Calls `done` at a time, or with a failure soon after the returned function is called.
    package func wake(
        at time: UInt64, _ done: @escaping Completion<Void>
    ) -> @Sendable () -> Void {
        let answer: Completion<Void> = expect(done)
        world?.disturbAtWait(self)
        world?.later(at: time) { answer(.success(())) }
        return { answer(.failure(.cancelled)) }
    }

    /// The process's code has ended.
    ///
    /// - Parameter failure: why it is to be started again; nil if it has done its work.
    package func exit(failure: String?) {
        guard let world, let guest = world.guest else { return }
        world.trace("\(guest.name(of: number)) \(failure.map { "fails: \($0)" } ?? "has finished")")
        end()
        isFinished = failure == nil
        if !isFinished { world.restart(self, after: 100_000 + world.below(100_000)) }
    }

    /// After the run, fails all that it waits for. Returns whether there was anything.
    package func failWaits() -> Bool {
        let failures: [(key: Int, value: () -> Void)] = exchange(&waits, with: [:])
            .sorted { $0.key < $1.key }
        for failure in failures { failure.value() }
        return !failures.isEmpty
    }

    func end() {
        (simulation, isRunning) = (nil, false)
        for watch in exchange(&watches, with: []) { watch.close() }
    }

    /// Returns the function that hands the process an answer. Only its first call counts.
    func expect<Value: Sendable>(_ done: @escaping Completion<Value>) -> Completion<Value> {
        guard isOnItsThread else {
            strayed.withLock { $0 = true }
            done(.failure(.permissionDenied))
            return { _ in }
        }
        lastWait += 1
        waits[lastWait] = { done(.failure(.permissionDenied)) }
        return { [wait = lastWait] result in
            self.deliver(at: self.now) {
                if self.waits.removeValue(forKey: wait) != nil { done(result) }
            }
        }
    }

    private func deliver(at time: UInt64, _ action: @escaping () -> Void) {
        world?.later(at: time) { () throws(Violation) in
            guard let world: Simulation = self.world else { return }
            // What has piled up during a pause is handled in any order.
            guard self.isAwake else {
                return self.deliver(at: self.pausedUntil + world.below(1_000), action)
            }
            action()
            try world.guest?.plan.application.settle()
        }
    }
}
