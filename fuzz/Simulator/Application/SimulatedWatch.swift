import Basics
import Keyspace

/// A watch of an application's process. It follows one replica, and breaks with that replica or
/// with the way to it.
final class SimulatedWatch: WatchStream, @unchecked Sendable {
    // Sendable because its process refuses every thread but the simulation's.
    typealias Answer = @Sendable (Result<WatchBatch, StoreError>) -> Void

    private let process: ClientProcess
    private let request: WatchRequest
    private var stream: KeyspaceWatch?
    private var waiter: Answer?
    private(set) var isClosed: Bool = false

    init(_ process: ClientProcess, _ request: WatchRequest) {
        (self.process, self.request) = (process, request)
    }

    func next(bytesMax: Int, _ done: @escaping Answer) {
        let answer: Answer = process.expect(done)
        guard let world: Simulation = process.world else { return }
        guard !isClosed else { return answer(.failure(.cancelled)) }
        waiter = answer
        world.later(at: world.now + world.below(world.scenario.delayMax)) { self.pull(answer) }
    }

    func requestProgress() { if process.world != nil { stream?.requestProgress() } }

    func cancel() {
        guard process.world != nil else { return }
        waiter.take()?(.failure(.cancelled))
        close()
    }

    func close() {
        (isClosed, waiter) = (true, nil)
        stream.take()?.cancel()
    }

    private func pull(_ answer: @escaping Answer) {
        guard let world: Simulation = process.world, !isClosed else { return }
        if stream == nil {
            stream = process.target(in: world).process?.environment.keyspace?.watch(request)
        }
        guard let stream else { return deliver(.failure(.noLeader), answer) }
        // Small batches let a fault come between two revisions.
        stream.next(bytesMax: [1, 200, 1 << 20][world.random.below(3)]) { result in
            guard let world: Simulation = self.process.world else { return }
            world.later(at: world.now + world.below(world.scenario.delayMax)) {
                self.deliver(result, answer)
            }
        }
    }

    private func deliver(_ result: Result<WatchBatch, StoreError>, _ answer: Answer) {
        guard let world: Simulation = process.world, !isClosed else { return }
        if case .success(let batch) = result, process.isolatedUntil <= world.now {
            process.seenRevision = max(process.seenRevision, batch.revision)
            return answer(result)
        }
        process.replica = nil
        answer(result.flatMap { _ in .failure(.stopped) })
        close()
    }
}
