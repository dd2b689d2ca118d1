public import Basics

/// When etcd's auto-compaction forgets what: an instance, told the time and the revision.
public struct AutoCompaction: Sendable, Equatable {
    public enum Mode: Sendable, Equatable {
        /// History of so many seconds is kept.
        case periodic(seconds: UInt64)
        /// So many revisions are kept.
        case revisions(Int64)
    }

    public let mode: Mode
    /// Revisions as they were, oldest first.
    private var samples: [Sample] = []
    private var compacted: Int64 = 0

    private struct Sample: Equatable {
        var time: MonotonicTime
        var revision: Int64
    }

    public init(_ mode: Mode) {
        self.mode = mode
    }

    /// How often to ask: a tenth of the time kept, a tenth of an hour at most; by revisions, etcd's
    /// five minutes.
    public var pauseMilliseconds: UInt64 {
        switch mode {
        case .periodic(let seconds): max(100, min(seconds, 3600) * 100)
        case .revisions: 300_000
        }
    }

    /// The revision to compact to now, if any. Only a leader compacts; whoever follows goes on
    /// counting, so that it has history to judge by when it leads.
    public mutating func next(
        revision: Int64, isLeader: Bool, now: MonotonicTime
    ) -> Int64? {
        let target: Int64
        switch mode {
        case .periodic(let seconds):
            samples.append(Sample(time: now, revision: revision))
            var old: Sample?
            while let first = samples.first, now.milliseconds(since: first.time) >= seconds * 1000 {
                old = first
                samples.removeFirst()
            }
            guard let old else { return nil }
            target = old.revision
        case .revisions(let kept):
            target = revision - kept
        }
        guard isLeader, target > compacted, target > 0 else { return nil }
        compacted = target
        return target
    }
}
