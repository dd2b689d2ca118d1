import Basics
import Kinds
import Objects
import Store

/// Takes the commits of many clients, and works on them in groups with a fixed number of tasks.
///
/// The tasks have a low priority, and so other threads than those of users' requests.
final class CommitQueue: Sendable {
    private struct Job {
        let commit: GatedCommit
        let kinds: [ResourceKind]
        let bytes: Int
        let deadline: MonotonicTime
        let done: GatedStore.Completion<CommitResponse>
    }

    private struct Load {
        var count: Int = 0
        var bytes: Int = 0

        mutating func add(_ job: Job, times sign: Int) {
            count += sign
            bytes += sign * job.bytes
        }

        func isBelow(_ limit: Load) -> Bool { count < limit.count && bytes < limit.bytes }
    }

    private struct State {
        var waiting: ArraySlice<Job> = []
        var workers: Int = 0
        /// Commits that are not answered yet.
        var open: Load = Load()
        var openByClient: [GateClient: Load] = [:]
    }

    private static let openMax: Load = Load(count: 20_000, bytes: 256 << 20)
    private static let openPerClientMax: Load = Load(count: 512, bytes: 16 << 20)
    /// A client has given up by then.
    private static let waitMillisecondsMax: UInt64 = 10_000
    private static let groupKeysMax: Int = 128
    private static let groupBytesMax: Int = 256 << 10

    private let workersMax: Int
    private let pauseMilliseconds: UInt64
    private let state: Locked<State> = Locked(State())

    /// A task rests for `pauseMilliseconds` after a group that has emptied the queue.
    init(workersMax: Int, pauseMilliseconds: UInt64) {
        self.workersMax = workersMax
        self.pauseMilliseconds = pauseMilliseconds
    }

    /// `kinds` is the result of the commit's `checkShape`.
    func submit(
        _ commit: GatedCommit, _ kinds: [ResourceKind],
        _ done: @escaping GatedStore.Completion<CommitResponse>
    ) {
        var bytes: Int = 0
        for case .put(_, let value, _) in commit.request.mutations { bytes += value.count }
        let job = Job(
            commit: commit, kinds: kinds, bytes: bytes,
            deadline: .now().advanced(milliseconds: Self.waitMillisecondsMax), done: done)
        let isGrouped: Bool = GroupCommit.accepts(commit, kinds)
        let needsWorker: Bool? = state.withLock { state in
            var own: Load = state.openByClient[commit.client] ?? Load()
            guard state.open.isBelow(Self.openMax), own.isBelow(Self.openPerClientMax) else {
                return nil
            }
            state.open.add(job, times: 1)
            own.add(job, times: 1)
            state.openByClient[commit.client] = own
            guard isGrouped else { return false }
            state.waiting.append(job)
            guard state.workers < workersMax else { return false }
            state.workers += 1
            return true
        }
        guard let needsWorker else { return done(.failure(.tooManyRequests)) }
        if !isGrouped { runAlone(job) }
        if needsWorker { Task(priority: .utility) { await self.work() } }
    }

    private func work() async {
        while let (taken, isLast) = take() {
            let now: MonotonicTime = .now()
            for job in taken where job.deadline <= now { finish(job, .failure(.timeout)) }
            let jobs: [Job] = taken.filter { now < $0.deadline }
            let results = await GroupCommit.run(jobs.map { ($0.commit, $0.kinds) })
            WakeBatch.whole {
                for (job, result) in zip(jobs, results) {
                    if let result { finish(job, result) } else { runAlone(job) }
                }
            }
            if isLast, pauseMilliseconds > 0 {
                try? await Task.sleep(for: .milliseconds(pauseMilliseconds))
            }
        }
    }

    /// The next group, and whether nothing waits behind it. Nil ends the worker.
    private func take() -> ([Job], Bool)? {
        state.withLock { state in
            var jobs: [Job] = []
            var (keys, bytes): (Int, Int) = (0, 0)
            while let job: Job = state.waiting.first, bytes < Self.groupBytesMax,
                jobs.isEmpty || keys + job.kinds.count <= Self.groupKeysMax
            {
                jobs.append(state.waiting.removeFirst())
                keys += job.kinds.count
                bytes += job.bytes
            }
            // A slice keeps what was removed from it.
            if state.waiting.startIndex > state.waiting.count {
                state.waiting = ArraySlice(state.waiting.map { $0 })
            }
            if jobs.isEmpty { state.workers -= 1 }
            return jobs.isEmpty ? nil : (jobs, state.waiting.isEmpty)
        }
    }

    /// It may wait for a webhook, and so does not hold up a worker.
    private func runAlone(_ job: Job) {
        Task(priority: .utility) {
            do throws(StoreError) {
                finish(job, .success(try await job.commit.run()))
            } catch {
                finish(job, .failure(error))
            }
        }
    }

    private func finish(_ job: Job, _ result: Result<CommitResponse, StoreError>) {
        state.withLock { state in
            var left: Load = state.openByClient[job.commit.client] ?? Load()
            left.add(job, times: -1)
            state.openByClient[job.commit.client] = left.count > 0 ? left : nil
            state.open.add(job, times: -1)
        }
        job.done(result)
    }
}
