import Basics
import LMDB

/// A file's spare pages, with what decides their number.
struct Spares: Sendable {
    var pages: SparePages
    var policy: SparePolicy
    /// The file's length when spares were last taken or considered for release.
    var filePages: Int?
}

extension Keyspace {
    private static let releasedPerStep: Int = 256

    /// The free pages that are set aside. They do not count as in use.
    public var sparePages: Int { spares.withLock { $0.pages.count } }

    /// While little is written, sets free pages aside, so that commits keep changing the same few.
    /// Call it on each tick. Nothing changes that a client can read.
    ///
    /// - Parameter isWorthwhile: is asked before pages are taken.
    public func spareStep(isWorthwhile: () -> Bool = { true }) throws(KeyspaceError) {
        let index: UInt64 = appliedIndex
        guard spares.withLock({ $0.policy.step(appliedIndex: index) }) else { return }
        // A file that is short of addresses cannot make up for a wrong estimate by growing.
        guard fileUsage().bytes < fileBytesMax / 2 else { return try releaseSparesStep() }
        let mayTake: Bool = isWorthwhile()
        try changeSparesIfThereIsRoom { spares, environment, isCopied throws(LMDBError) in
            let limit: Int = spares.policy.readyPagesMax
            let ready: Int =
                mayTake && !isCopied ? try environment.readyPages(upTo: limit, isExact: true) : 0
            let surplus: Int = spares.policy.surplus(ready: ready)
            if surplus > 0 {
                try spares.pages.take(surplus, in: environment)
                spares.filePages = try environment.usedPages()
            } else {
                try environment.splitFolios()
            }
        }
    }

    /// Whether `compactStep` or `spareStep` is in the middle of its work.
    public var hasStepsLeft: Bool {
        stored.withLock { $0.isCompacting } || spares.withLock { $0.policy.isTaking }
    }

    /// Gives some of the spare pages back, for a file that must not grow while it has any.
    public func releaseSparesStep() throws(KeyspaceError) {
        guard sparePages > 0 else { return }
        try changeSparesIfThereIsRoom { spares, environment, _ throws(LMDBError) in
            try spares.pages.release(Self.releasedPerStep, in: environment)
        }
    }

    /// Any thread may call it. Entries are applied between its steps.
    func releaseAllSpares(in environment: Environment) throws(KeyspaceError) {
        while sparePages > 0 {
            guard readers.environment != nil else { throw .closed }
            try backlog.withLock { _ throws(KeyspaceError) in
                try changeSpares { spares throws(LMDBError) in
                    try spares.pages.release(Self.releasedPerStep, in: environment)
                }
            }
        }
    }

    /// Releases what the next transaction is likely to take. The caller holds the backlog's lock.
    func releaseSpares(for batch: [AppliedEntry], in environment: Environment)
        throws(KeyspaceError)
    {
        guard sparePages > 0 else { return }
        let demand: Int = SparePolicy.demand(
            of: batch, isCompacting: stored.withLock { $0.isCompacting })
        try changeSpares { spares throws(LMDBError) in
            let ready: Int = try environment.readyPages(upTo: demand, isExact: false)
            let filePages: Int = try environment.usedPages()
            let shortfall: Int = spares.policy.shortfall(
                demand: demand, ready: ready, growth: filePages - (spares.filePages ?? filePages))
            spares.filePages = filePages
            try spares.pages.release(shortfall, in: environment)
        }
    }

    private func changeSparesIfThereIsRoom(
        _ body: (inout Spares, Environment, _ isCopied: Bool) throws(LMDBError) -> Void
    ) throws(KeyspaceError) {
        do throws(KeyspaceError) {
            try backlog.withLock { backlog throws(KeyspaceError) in
                guard let environment = readers.environment else { return }
                let isCopied: Bool = backlog != nil
                try changeSpares { spares throws(LMDBError) in
                    try body(&spares, environment, isCopied)
                }
            }
        } catch {
            guard error.code == .noSpace else { throw error }
        }
    }

    private func changeSpares(_ body: (inout Spares) throws(LMDBError) -> Void)
        throws(KeyspaceError)
    {
        try readers.noting { () throws(KeyspaceError) in
            try lmdb { () throws(LMDBError) in try spares.withLock(body) }
        }
    }
}
