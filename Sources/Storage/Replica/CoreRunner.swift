import Basics
import NIOCore
import ReplicaCore

/// Runs round after round of a replica's core, on one thread at a time.
///
/// The replica's thread begins and ends the core, keeps its time, and runs it while there is much
/// to do. When it has nothing left, it lends the core to the peers' event loop, where a short round
/// reads a message and writes the answer without waking another thread.
final class CoreRunner: @unchecked Sendable {
    // Sendable because `core` and `batch` belong to one thread at a time. They change hands through
    // `words`, or go to whoever ends the inbox's `whenFilled`.

    /// The loop reads no sockets between rounds that follow one another at once.
    private static let loopRoundsMax: Int = 4

    /// What the loop tells the replica's thread.
    private enum Word {
        /// It has the core back: interrupted, stopping, or with the next inputs in `batch`.
        case returned
        case failed(ReplicaFailure)
        /// A round is due before it would wake up.
        case sooner
    }

    private struct Alarm {
        /// `core.nextRound` when the core last came to rest.
        var due: MonotonicTime = MonotonicTime(nanoseconds: 0)
        /// When the replica's thread looks at `due` again; nil for not until it is told to.
        var look: MonotonicTime? = MonotonicTime(nanoseconds: 0)
    }

    private let core: ReplicaCore
    private let directory: ReplicaDirectory
    private let inbox: Mailbox<ReplicaInput>
    private let transport: PeerTransport
    private let onFailure: @Sendable (ReplicaFailure) -> Void
    private var batch: [ReplicaInput] = []
    private let use: ExclusiveUse = ExclusiveUse()
    private let words: Mailbox<Word> = Mailbox(limit: .max)
    private let alarm: Locked<Alarm> = Locked(Alarm())

    init(
        _ core: ReplicaCore, _ directory: ReplicaDirectory, _ inbox: Mailbox<ReplicaInput>,
        _ transport: PeerTransport, _ onFailure: @escaping @Sendable (ReplicaFailure) -> Void
    ) {
        self.core = core
        self.directory = directory
        self.inbox = inbox
        self.transport = transport
        self.onFailure = onFailure
    }

    /// The replica's thread; returns when the core has ended.
    func run() {
        do throws(ReplicaFailure) {
            try core.begin()
            while !core.isStopping {
                if transport.hasLinks, rest() {
                    try waitForCore()
                    if core.isStopping, !core.isInterrupted { break }
                } else {
                    inbox.take(into: &batch, until: core.nextRound)
                }
                try step()
            }
            try core.stop()
        } catch {
            core.abandon()
            if error.isRemoval { directory.markRemoved() }
            onFailure(error)
        }
    }

    private func step(isBrief: Bool = false) throws(ReplicaFailure) {
        use.begin()
        defer { use.end() }
        if core.isInterrupted { return try core.resume() }
        try core.step(batch, now: .now(), isBrief: isBrief)
    }

    /// Lets go of the core: the loop takes it up with the next input, or the replica's thread when
    /// a round is due. False if there is more to do now: the caller keeps the core.
    private func rest() -> Bool {
        guard !core.hasMore else { return false }
        let due: MonotonicTime = core.nextRound
        let (rests, isSooner): (Bool, Bool) = alarm.withLock { alarm in
            let rests: Bool = inbox.whenFilled(gathers: core.gathersReads) {
                self.transport.loop.run { self.runOnLoop() }
            }
            guard rests else { return (false, false) }
            alarm.due = due
            if let look = alarm.look, look <= due { return (true, false) }
            alarm.look = due
            return (true, true)
        }
        if isSooner { words.sendAlways(.sooner) }
        return rests
    }

    /// Returns with the core, as `Word.returned` describes.
    private func waitForCore() throws(ReplicaFailure) {
        var heard: [Word] = []
        while true {
            let (isTaken, look): (Bool, MonotonicTime?) = alarm.withLock { alarm in
                let isDue: Bool = alarm.due <= .now()
                let isTaken: Bool = isDue && inbox.cancelWhenFilled()
                alarm.look = isDue && !isTaken ? nil : alarm.due
                return (isTaken, alarm.look)
            }
            if isTaken { return inbox.takeWaiting(into: &batch) }
            words.take(into: &heard, until: look)
            for word in heard {
                switch word {
                case .returned: return
                case .failed(let failure): throw failure
                case .sooner: break
                }
            }
        }
    }

    private func runOnLoop(after rounds: Int = 0) {
        assertOwner(transport.loop.eventLoop.inEventLoop)
        inbox.takeWaiting(into: &batch)
        guard rounds < Self.loopRoundsMax, core.isShort(batch) else {
            return words.sendAlways(.returned)
        }
        do throws(ReplicaFailure) { try step(isBrief: true) } catch {
            return words.sendAlways(.failed(error))
        }
        guard !core.isStopping, !core.isInterrupted else { return words.sendAlways(.returned) }
        // Behind the writes to the peers: what comes in during those makes one round.
        transport.loop.run {
            if !self.rest() { self.runOnLoop(after: rounds + 1) }
        }
    }
}
