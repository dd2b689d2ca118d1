import Basics
import Documents
import EtcdMessages
import HTTP
import Keyspace
import LocalStore
import NIOCore
import Store

/// The watchers of one gRPC stream.
///
/// Each watcher is pulled: it is asked for its next events when the client has taken the ones
/// before, so a slow client holds positions in history and no events.
final class WatchConnection: GRPCMessageReceiver, @unchecked Sendable {
    // Sendable because all state belongs to the stream's event loop.
    private final class Watcher: @unchecked Sendable {
        let id: Int64
        let request: WatchCreateRequest
        let watch: any WatchStream
        /// The same, if it reads this member's keyspace directly.
        let own: KeyspaceWatch?
        /// The client has everything up to here: by where the watcher begins, and by its events.
        /// Who is told of less goes back to it.
        var told: Int64 { didSet { owner.assertCurrent() } }
        var isPulling = false { didSet { owner.assertCurrent() } }
        var isBlocked = false
        /// Events since the last time that progress was told unasked.
        var hasSpoken = false
        var progressDue = false
        /// The answer to an open question for progress waits for this one.
        var isAwaited = false
        private let memory: BudgetShare?
        private let owner: OwningThread = OwningThread()

        init(
            id: Int64, _ request: WatchCreateRequest, _ watch: any WatchStream,
            _ memory: BudgetShare?
        ) {
            self.id = id
            self.request = request
            self.watch = watch
            own = watch as? KeyspaceWatch
            self.memory = memory
            told = request.watch.startRevision - 1
        }
    }

    /// Progress asked for the whole stream: what the watchers have said, and how many have not.
    private struct Progress {
        var awaited = 0
        var revision = Int64.max
        /// How long to wait before they are asked again, if that is no answer.
        var pause: TimeAmount
    }

    /// What the pulls of all watchers of a stream may bring together before the client has taken
    /// it. Small, because a thousand clients may stall; it costs a fast client a hop now and then.
    /// With the event that goes beyond it, still within the 32 KiB that a buffer rounds up to.
    private static let batchBytesMax = 24 * 1024
    private static let batchBytesMin = 2 * 1024
    /// What watchers that are behind send in one turn, however many they are.
    private static let turnBytesMax = 256 * 1024
    /// Requests while the client has not taken what was sent before.
    private static let unreadAnswersMax = 50_000
    /// The first pause before watchers are asked again for progress; each is twice the one before.
    private static let progressPause = TimeAmount.milliseconds(10)
    /// About what a watcher takes beside its range.
    private static let watcherBytes = 1024

    private let access: AccessControl
    private let context: GRPCContext
    private let headers: HeaderSource
    private let stream: GRPCServerStream
    private let outbox: WatchOutbox
    private let encoding: EventEncoding
    private let messageBytesMax: Int
    private let progressInterval: TimeAmount
    /// What the client asked for, in the order that the answers have too. Nil for a watcher before
    /// the store has said where "now" is.
    private var turns = CircularBuffer<(() -> Void)?>()
    private var turnsTaken = 0
    private var watchers: [Int64: Watcher] = [:]
    private var nextID: Int64 = 0
    private var progress: Progress?
    private var laterQuestion: Scheduled<Void>?
    /// Watchers that go on when the client has taken what is buffered.
    private var blocked = CircularBuffer<Watcher>(initialCapacity: 1)
    private var isTurnAsked = false
    private var unreadAnswers = 0
    private var isOver = false
    private var timer: RepeatedTask?

    init(
        access: AccessControl, context: GRPCContext, headers: HeaderSource,
        stream: GRPCServerStream, encoding: EventEncoding, messageBytesMax: Int,
        progressInterval: TimeAmount
    ) {
        self.encoding = encoding
        self.messageBytesMax = messageBytesMax
        self.progressInterval = progressInterval
        self.access = access
        self.context = context
        self.headers = headers
        self.stream = stream
        outbox = WatchOutbox(stream)
    }

    func receive(_ message: Bytes) {
        assertOwner(stream.eventLoop.inEventLoop)
        guard !isOver else { return }
        // Each has an answer, which a client that takes none would pile up.
        unreadAnswers = outbox.isDrained && turns.isEmpty ? 0 : unreadAnswers + 1
        guard unreadAnswers <= Self.unreadAnswersMax else { return end(.tooManyRequests) }
        do throws(DecodingFailure) {
            switch try WatchStreamRequest(protobuf: message) {
            case .create(let request): prepare(request)
            case .cancel(let watchID): turns.append { self.cancel(watchID) }
            case .progress: turns.append { self.askForProgress(Self.progressPause) }
            // As with etcd, no reason to end the stream.
            case .other: break
            }
            takeTurns()
        } catch {
            end(GRPCStatus(error))
        }
    }

    private func takeTurns() {
        assertOwner(stream.eventLoop.inEventLoop)
        while let turn = turns.first, let turn {
            turns.removeFirst()
            turnsTaken += 1
            turn()
        }
    }

    /// Events go on, as with etcd: a client that has said all it wants may end its half.
    func receiveEnd() {}

    func cancelled() { stop() }

    private func end(_ status: GRPCStatus) {
        guard !isOver else { return }
        stop()
        stream.finish(status)
    }

    /// What is about this server and this moment ends the stream, and cancels no watcher: Go's
    /// client then watches again from where it was. In words of its own, since that client gives up
    /// on "no leader" and on too many requests.
    private func fail(_ error: StoreError) {
        guard error == .outOfService, !isOver else {
            return end(GRPCStatus(error.isPassing ? .stopped : error))
        }
        // Some clients come back without a pause, and may have no other endpoint.
        stop()
        stream.eventLoop.scheduleTask(in: .milliseconds(200)) {
            self.stream.finish(GRPCStatus(StoreError.stopped))
        }
    }

    private func stop() {
        assertOwner(stream.eventLoop.inEventLoop)
        isOver = true
        outbox.close()
        timer?.cancel()
        laterQuestion?.cancel()
        for id in watchers.keys.sorted() { watchers[id]?.watch.cancel() }
        turns = []
        watchers = [:]
        blocked = []
    }

    // MARK: Creating and cancelling

    /// Asks where "now" is: the client resumes from there if it is cut off.
    private func prepare(_ request: WatchCreateRequest) {
        let number = turnsTaken + turns.count
        turns.append(nil)
        let memory = stream.budget.map {
            BudgetShare(Self.watcherBytes + request.watch.range.bytes, of: $0)
        }
        access.whole.status { now in
            self.stream.eventLoop.execute {
                guard !self.isOver else { return }
                self.turns[offset: number - self.turnsTaken] = { self.create(request, memory, now) }
                self.takeTurns()
            }
        }
    }

    private func create(
        _ request: WatchCreateRequest, _ memory: BudgetShare?,
        _ now: Result<StoreStatus, StoreError>
    ) {
        let status: StoreStatus
        switch now {
        case .success(let known): status = known
        case .failure(let error): return fail(error)
        }
        // Without a state there is no "now".
        guard status.revision > 0 else { return fail(.stopped) }
        guard request.watch.startRevision >= 0 else {
            return refuse(StoreError.compacted(at: 0).message)
        }
        let store: any Store
        do throws(StoreError) { store = try open(request.watch.range) } catch {
            if error.isPassing { return fail(error) }
            // As etcd, with the words of Go's client for an error.
            let status = GRPCStatus(error)
            return refuse("rpc error: code = \(status.code.goName) desc = \(status.message)")
        }
        guard !(stream.budget?.isExhausted ?? false) else {
            return refuse(GRPCStatus.tooManyRequests.message)
        }
        guard !request.watch.range.isEmpty else { return refuse("mvcc: watcher range is empty") }
        guard let id = freeID(request.watchID) else {
            return refuse("mvcc: duplicate watch ID provided on the WatchStream")
        }
        var request = request
        if request.watch.startRevision == 0 { request.watch.startRevision = status.revision + 1 }
        begin(
            Watcher(id: id, request, store.watch(request.watch), memory),
            HeaderSource.header(status))
    }

    /// The id that was asked for, or, for 0, any; nil if it is taken.
    private func freeID(_ wanted: Int64) -> Int64? {
        guard wanted == 0 else { return watchers[wanted] == nil ? wanted : nil }
        while watchers[nextID] != nil { nextID += 1 }
        defer { nextID += 1 }
        return nextID
    }

    private func begin(_ watcher: Watcher, _ header: ResponseHeader) {
        watchers[watcher.id] = watcher
        var response = WatchStreamResponse(header: header, watchID: watcher.id)
        response.created = true
        outbox.send(response.protobufBytes)
        // Its events may be older than what the others say to an open question.
        if progress != nil { waitFor(watcher) }
        if watcher.request.wantsProgress { startTimer() }
        pull(watcher)
    }

    /// The store as it is open to who calls, who has to have the right to the range.
    private func open(_ range: KeyRange) throws(StoreError) -> any Store {
        guard let auth = access.auth, let permit = try access.permit(context) else {
            return try access.store(context)
        }
        if let error = permit.refusal(reading: range) { throw error }
        return auth.store(for: permit)
    }

    /// As with etcd, no watcher has the id.
    private func refuse(_ reason: String) {
        var response = WatchStreamResponse(header: headers.header(), watchID: -1)
        response.created = true
        response.canceled = true
        response.cancelReason = reason
        outbox.send(response.protobufBytes)
    }

    private func cancel(_ watchID: Int64) {
        guard let watcher = watchers.removeValue(forKey: watchID) else { return }
        watcher.watch.cancel()
        var response = WatchStreamResponse(header: headers.header(), watchID: watchID)
        response.canceled = true
        outbox.send(response.protobufBytes)
        answered(watcher, nil)
    }

    // MARK: Events

    private func pull(_ watcher: Watcher) {
        guard !watcher.isPulling, !isOver else { return }
        guard outbox.isDrained else { return block(watcher) }
        advance(watcher)
    }

    /// A watcher that is behind sends one large batch and queues up again: a message costs both
    /// ends far more than an event in it. One that has to wait asks for its share only, since all
    /// may be answered at once.
    ///
    /// - Returns: whether it sent.
    @discardableResult
    private func advance(_ watcher: Watcher) -> Bool {
        if let batch = watcher.watch.eventsAtHand(bytesMax: Self.batchBytesMax) {
            send(batch, watcher)
            block(watcher)
            return true
        }
        watcher.isPulling = true
        let bytesMax = max(Self.batchBytesMin, Self.batchBytesMax / max(1, watchers.count))
        let done: KeyspaceWatch.Answer = { result in
            self.stream.later { self.deliver(watcher, result) }
        }
        if let own: KeyspaceWatch = watcher.own {
            own.next(
                bytesMax: bytesMax,
                large: { commit in self.stream.later { self.deliver(watcher, commit) } }, done)
        } else {
            watcher.watch.next(bytesMax: bytesMax, done)
        }
        return false
    }

    /// Waits until the client has taken what is buffered.
    private func block(_ watcher: Watcher) {
        guard !watcher.isBlocked else { return }
        watcher.isBlocked = true
        blocked.append(watcher)
        askForTurn()
    }

    private func askForTurn() {
        guard !isTurnAsked, !blocked.isEmpty else { return }
        isTurnAsked = true
        // Not within the flush that calls back, which would go on as long as the client reads.
        outbox.whenWritable { self.stream.later { self.takeBlocked() } }
    }

    /// Lets the watchers that have waited longest send as much as all of them might have asked for.
    private func takeBlocked() {
        assertOwner(stream.eventLoop.inEventLoop)
        var shares = blocked.count * Self.batchBytesMin
        let before = stream.bufferedBytes
        var left = outbox.isDrained ? blocked.count : 0
        while left > 0, let watcher = blocked.popFirst() {
            left -= 1
            watcher.isBlocked = false
            guard watchers[watcher.id] === watcher else { continue }
            // One that waits for events keeps its share for them.
            if !advance(watcher) {
                shares -= Self.batchBytesMin
            } else if stream.bufferedBytes - before >= min(shares, Self.turnBytesMax) {
                break
            }
        }
        isTurnAsked = false
        askForTurn()
    }

    private func deliver(_ watcher: Watcher, _ result: Result<WatchBatch, StoreError>) {
        assertOwner(stream.eventLoop.inEventLoop)
        watcher.isPulling = false
        guard !isOver, watchers[watcher.id] === watcher else { return }
        switch result {
        case .success(let batch):
            if batch.events.isEmpty {
                progressed(watcher, batch.revision)
            } else {
                send(batch, watcher)
            }
            pull(watcher)
        case .failure(let error) where error.isPassing: fail(error)
        case .failure(let error):
            watchers[watcher.id] = nil
            var response = WatchStreamResponse(header: headers.header(), watchID: watcher.id)
            response.canceled = true
            if error.code == .compacted {
                response.compactRevision = error.compactRevision
            } else {
                response.cancelReason = error.message
            }
            outbox.send(response.protobufBytes)
            answered(watcher, nil)
        }
    }

    private func deliver(_ watcher: Watcher, _ commit: LargeCommit) {
        assertOwner(stream.eventLoop.inEventLoop)
        watcher.isPulling = false
        guard !isOver, watchers[watcher.id] === watcher else { return }
        let sender = LargeCommitSender(
            commit, as: tell(watcher, upTo: commit.revision),
            messageBytesMax: watcher.request.allowsFragments ? messageBytesMax : .max, on: stream)
        outbox.send(sender, onFailure: end)
        pull(watcher)
    }

    private func send(_ batch: WatchBatch, _ watcher: Watcher) {
        var response: WatchStreamResponse = tell(watcher, upTo: batch.revision)
        var events = batch.events
        if watcher.request.allowsFragments {
            var fragments = WatchFragments(messageBytesMax: messageBytesMax)
            fragments.add(events)
            response.isFragment = true
            for size in fragments.sizes.dropLast() {
                let some = Array(events.prefix(size.events))
                outbox.send(response.protobufBytes, events: encoding.bytes(some))
                events.removeFirst(size.events)
            }
            response.isFragment = false
        }
        outbox.send(response.protobufBytes, events: encoding.bytes(events))
    }

    /// Notes that the watcher gets events up to a revision, and returns the response for them.
    private func tell(_ watcher: Watcher, upTo revision: Int64) -> WatchStreamResponse {
        watcher.hasSpoken = true
        watcher.told = max(watcher.told, revision)
        // Events may be all that it has to say to an open question; there may be more of them.
        if watcher.isAwaited { watcher.watch.requestProgress() }
        return WatchStreamResponse(header: headers.header(revision: revision), watchID: watcher.id)
    }

    // MARK: Progress

    /// The answer comes when every watcher has told how far it is complete: a client that is cut
    /// off goes on behind it with all of them.
    ///
    /// - Parameter pause: Until they are asked again, if need be.
    private func askForProgress(_ pause: TimeAmount) {
        assertOwner(stream.eventLoop.inEventLoop)
        laterQuestion?.cancel()
        // An earlier question that is still open answers this one too.
        guard progress == nil else { return }
        guard !watchers.isEmpty else {
            access.whole.status { result in
                guard let status = try? result.get() else { return }
                self.stream.eventLoop.execute {
                    // Whoever came meanwhile may want what is before this revision.
                    guard self.watchers.isEmpty else { return self.askForProgress(pause) }
                    self.sendProgress(HeaderSource.header(status))
                }
            }
            return
        }
        progress = Progress(pause: pause)
        for id in watchers.keys.sorted() {
            if let watcher = watchers[id] { waitFor(watcher) }
        }
    }

    private func waitFor(_ watcher: Watcher) {
        watcher.isAwaited = true
        progress?.awaited += 1
        watcher.watch.requestProgress()
    }

    /// The watcher has no more events up to `revision`.
    private func progressed(_ watcher: Watcher, _ revision: Int64) {
        if watcher.progressDue, revision >= watcher.told {
            watcher.progressDue = false
            sendProgress(headers.header(revision: revision), watchID: watcher.id)
        }
        answered(watcher, revision)
    }

    /// - Parameter revision: nil of a watcher that is no more.
    private func answered(_ watcher: Watcher, _ revision: Int64?) {
        guard watcher.isAwaited, var open = progress else { return }
        watcher.isAwaited = false
        open.awaited -= 1
        if let revision { open.revision = min(open.revision, revision) }
        progress = open.awaited > 0 ? open : nil
        guard open.awaited == 0, open.revision != .max else { return }
        guard watchers.values.allSatisfy({ $0.told <= open.revision }) else {
            return askLater(open.pause)
        }
        sendProgress(headers.header(revision: open.revision))
    }

    /// One watcher had events while others were asked, or begins where the store has yet to come.
    private func askLater(_ pause: TimeAmount) {
        laterQuestion = stream.eventLoop.scheduleTask(in: pause) { self.askForProgress(pause * 2) }
    }

    /// Without an id it is of all watchers.
    private func sendProgress(_ header: ResponseHeader, watchID: Int64 = -1) {
        guard !isOver else { return }
        outbox.send(WatchStreamResponse(header: header, watchID: watchID).protobufBytes)
    }

    /// Tells quiet watchers that asked for it how far they are, now and then.
    private func startTimer() {
        guard timer == nil else { return }
        timer = stream.eventLoop.scheduleRepeatedTask(
            initialDelay: progressInterval, delay: progressInterval
        ) { _ in
            for id in self.watchers.keys.sorted() {
                guard let watcher = self.watchers[id], watcher.request.wantsProgress else {
                    continue
                }
                if !watcher.hasSpoken {
                    watcher.progressDue = true
                    watcher.watch.requestProgress()
                }
                watcher.hasSpoken = false
            }
        }
    }
}

extension StoreError {
    /// Nothing is wrong with what was asked for: it may be had elsewhere, or later.
    fileprivate var isPassing: Bool {
        code == .unavailable || code == .timeout || code == .overloaded
    }
}
