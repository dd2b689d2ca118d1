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
    // `alarm`, or go to whoever ends the inbox's `whenFilled`.

    /// The loop reads no sockets between rounds that follow one another at once.
    private static let loopRoundsMax: Int = 4

    /// Why the replica's thread gets the core back.
    private enum Word {
        /// The core is interrupted or stopping, or the next inputs are in `batch`.
        case returned
        case failed(ReplicaFailure)
        /// The core rests, and a round is due.
        case due
    }

    /// What `timer` is set for. It is set only under this lock.
    private struct Alarm {
        /// `core.nextRound` when the core last came to rest.
        var due: MonotonicTime?
        var word: Word?
    }

    private let core: ReplicaCore
    private let directory: ReplicaDirectory
    private let inbox: Mailbox<ReplicaInput>
    private let transport: PeerTransport
    private let onFailure: @Sendable (ReplicaFailure) -> Void
    private var batch: [ReplicaInput] = []
    private let use: ExclusiveUse = ExclusiveUse()
    private let timer: WakeTimer
    private let alarm: Locked<Alarm> = Locked(Alarm())

    init(
        _ core: ReplicaCore, _ directory: ReplicaDirectory, _ inbox: Mailbox<ReplicaInput>,
        _ transport: PeerTransport, _ timer: WakeTimer,
        _ onFailure: @escaping @Sendable (ReplicaFailure) -> Void
    ) {
        self.core = core
        self.directory = directory
        self.inbox = inbox
        self.transport = transport
        self.timer = timer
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
        return alarm.withLock { alarm in
            let rests: Bool = inbox.whenFilled(gathers: core.gathersReads) {
                self.transport.loop.run { self.runOnLoop() }
            }
            if rests, exchange(&alarm.due, with: due) != due { timer.set(due) }
            return rests
        }
    }

    /// Returns with the core, as `Word.returned` describes.
    private func waitForCore() throws(ReplicaFailure) {
        while true {
            timer.wait()
            let word: Word? = alarm.withLock { alarm in
                guard let due: MonotonicTime = alarm.due else { return alarm.word.take() }
                guard due <= .now() else { return nil }
                // If the loop has the core, it sets the timer again when it lets go.
                alarm.due = nil
                return inbox.cancelWhenFilled() ? .due : nil
            }
            switch word {
            case .returned?: return
            case .failed(let failure)?: throw failure
            case .due?: return inbox.takeWaiting(into: &batch)
            case nil: break
            }
        }
    }

    private func handBack(_ word: Word) {
        alarm.withLock { alarm in
            alarm = Alarm(due: nil, word: word)
            timer.set(MonotonicTime(nanoseconds: 0))
        }
    }

    private func runOnLoop(after rounds: Int = 0) {
        assertOwner(transport.loop.eventLoop.inEventLoop)
        inbox.takeWaiting(into: &batch)
        guard rounds < Self.loopRoundsMax, core.isShort(batch) else {
            return handBack(.returned)
        }
        do throws(ReplicaFailure) { try step(isBrief: true) } catch {
            return handBack(.failed(error))
        }
        guard !core.isStopping, !core.isInterrupted else { return handBack(.returned) }
        // Behind the writes to the peers: what comes in during those makes one round.
        transport.loop.run {
            if !self.rest() { self.runOnLoop(after: rounds + 1) }
        }
    }
}
