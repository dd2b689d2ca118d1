package import Basics

package import struct Supervisor.Obstacle

/// Decides when `martlet start` stops waiting for a cluster that is not ready.
package struct StartPatience {
    private struct Key: Hashable {
        let process: String
        let kind: Obstacle.Kind
    }

    /// An entry stays when its obstacle goes, so that one which comes and goes still runs out.
    private var waitedMilliseconds: [Key: UInt64] = [:]
    private var lastLook: MonotonicTime?

    package init() {}

    /// The obstacle that has lasted too long, if there is one.
    package mutating func overdue(among obstacles: [Obstacle], now: MonotonicTime) -> Obstacle? {
        let elapsed: UInt64 = now.milliseconds(since: lastLook ?? now)
        lastLook = now
        for obstacle in obstacles {
            let key = Key(process: obstacle.process, kind: obstacle.kind)
            let waited: UInt64 = waitedMilliseconds[key].map { $0 + elapsed } ?? 0
            waitedMilliseconds[key] = waited
            if waited >= obstacle.kind.patienceSeconds * 1_000 { return obstacle }
        }
        return nil
    }
}

extension Obstacle.Kind {
    /// Whether the start is undone. Otherwise the cluster runs on, because it serves in part, may
    /// yet become ready, or can be repaired only while it runs.
    package var endsCluster: Bool { self == .noServer || self == .noSandbox }

    package var patienceSeconds: UInt64 {
        switch self {
        case .conflict: 5
        case .noServer, .failing: 10
        case .noSandbox: 30
        case .noVote: 60
        case .waiting: 120
        // A replica may be rebuilding a large keyspace.
        case .silent: 600
        case .stopping: 600
        }
    }
}
