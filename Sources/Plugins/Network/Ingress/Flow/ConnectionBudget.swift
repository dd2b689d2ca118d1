import Basics
import NIOCore
import NetworkBudget
import Synchronization

/// Keeps the connections of all workers within the memory that objects leave.
///
/// Requests keep no accounts. A worker only adds up what it takes in, and asks for a count of all
/// holdings before that could have used up the free memory.
final class ConnectionBudget: Sendable {
    /// Empty once the proxy has stopped.
    let workers: Locked<[Worker]> = Locked([])
    /// Nil keeps no request body on disk.
    let uploads: UploadSpace?
    private let memory: SharedBudget
    /// The last count, and the windows granted since.
    private let grants: Locked<Grants> = Locked(Grants())
    private let credit: Atomic<Int> = Atomic(0)

    init(_ memory: SharedBudget, uploadFolder: String?) {
        self.memory = memory
        uploads = uploadFolder.map(UploadSpace.init)
    }

    /// What one worker may take in between two counts.
    var creditBytes: Int { credit.load(ordering: .relaxed) }

    /// Whether a namespace may have this much memory that it could do without.
    func grant(_ bytes: Int, to namespace: String) -> Bool {
        let room: Int = memory.connectionBytes
        return grants.withLock { $0.take(bytes, for: namespace, of: room) }
    }

    /// Counts the holdings of all workers and settles them.
    func count(on loop: any EventLoop) -> EventLoopFuture<Void> {
        let usages: [EventLoopFuture<[String: Int]>] = workers.withLock { $0 }.map { worker in
            worker.loop.submit { worker.count() }
        }
        return EventLoopFuture.whenAllSucceed(usages, on: loop).map { self.settle($0) }
    }

    /// Takes each worker's usage, in their order, and has them shed the excess.
    func settle(_ usages: [[String: Int]]) {
        let room: Int = memory.connectionBytes
        // Kept free, so that a full proxy does not count after every read.
        let margin: Int = room / 8
        let totals = Dictionary(usages.joined().map { ($0.key, $0.value) }, uniquingKeysWith: +)
        grants.withLock { $0 = Grants(totals) }
        let free: Int = max(totals.values.reduce(room, -), margin)
        // A byte that waits also keeps the buffer into which it was read.
        credit.store(free / 2 / max(usages.count, 1), ordering: .relaxed)
        let allowances: [[String: Int]] = Holding.allowances(usages, within: room - margin)
        for (worker, allowance) in zip(workers.withLock { $0 }, allowances)
        where !allowance.isEmpty {
            worker.loop.execute { worker.shed(to: allowance) }
        }
    }
}
