import Basics
import ObjectCache
import Store

/// One store watch on a kind, for all hosts that follow it.
///
/// A change is summarized once, and one that leaves its summary as it was costs no host anything.
/// With many hosts, changes gather for a moment, so that the number of messages a second does not
/// grow with them, and a value that is overwritten meanwhile is skipped.
///
/// A host that is too far behind uses a watch of its own until it has caught up. So does every host
/// if this one fails, which is how hosts learn of the store's errors.
final class SharedWatch: Sendable {
    typealias Answer = @Sendable (Result<WatchBatch, StoreError>) -> Void

    /// One host's place.
    private struct Seat {
        var position: Int64
        var pending: (bytesMax: Int, done: Answer)?
        var wantsProgress: Bool = false
        var ownWatch: (any WatchStream)?
    }

    private struct State {
        var seats: [Int: Seat] = [:]
        var nextSeat: Int = 0
        var source: (watch: any WatchStream, backlog: EventBacklog)?
        /// The seats that wait for the source's next report of its progress.
        var asking: Set<Int> = []
        var isResting: Bool = false
        /// To call once the lock is released.
        var actions: [@Sendable () -> Void] = []
    }

    private final class Member: WatchStream {
        let shared: SharedWatch
        let id: Int

        init(_ shared: SharedWatch, id: Int) {
            self.shared = shared
            self.id = id
        }

        deinit { cancel() }

        func next(bytesMax: Int, _ done: @escaping Answer) { shared.next(id, bytesMax, done) }
        func requestProgress() { shared.requestProgress(id) }
        func cancel() { shared.leave(id) }
    }

    /// The pause after a release is a millisecond for each so many hosts.
    private static let hostsPerMillisecond: Int = 5
    private static let pauseMilliseconds: ClosedRange<Int> = 10...1_000
    private static let batchBytesMax: Int = 32 << 10
    /// A few hosts need little backlog, because watches of their own cost little.
    private static let backlogBytesPerHost: Int = 64 << 10

    let range: KeyRange
    private let store: any Store
    private let summaries: Summaries?
    private let backlogBytesMax: Int
    private let state: Locked<State> = Locked(State())

    init(
        _ store: any Store, _ range: KeyRange, _ summaries: Summaries?,
        backlogBytesMax: Int = 2 << 20
    ) {
        self.store = store
        self.range = range
        self.summaries = summaries
        self.backlogBytesMax = backlogBytesMax
    }

    /// A watch on the changes after this revision.
    func join(after revision: Int64) -> any WatchStream {
        let id: Int = state.withLock { state in
            state.nextSeat += 1
            // The store adds to a start revision, so leave room.
            state.seats[state.nextSeat] = Seat(position: min(revision, Int64.max / 2))
            return state.nextSeat
        }
        return Member(self, id: id)
    }

    private func update(_ body: (inout State) -> Void) {
        let actions: [@Sendable () -> Void] = state.withLock { state in
            body(&state)
            defer { state.actions = [] }
            return state.actions
        }
        WakeBatch.whole { for action in actions { action() } }
    }

    // MARK: Hosts

    private func next(_ id: Int, _ bytesMax: Int, _ done: @escaping Answer) {
        update { state in
            guard let seat: Seat = state.seats[id] else {
                return state.actions.append { done(.failure(.cancelled)) }
            }
            state.seats[id]?.pending = (bytesMax, done)
            if state.source == nil { start(after: seat.position, &state) }
            serve(id, &state)
            if seat.wantsProgress { ask(for: id, &state) }
        }
    }

    private func requestProgress(_ id: Int) {
        update { state in
            state.seats[id]?.wantsProgress = true
            if let own = state.seats[id]?.ownWatch { state.actions.append(own.requestProgress) }
            ask(for: id, &state)
        }
    }

    private func ask(for id: Int, _ state: inout State) {
        guard state.seats[id]?.pending != nil, let watch = state.source?.watch else { return }
        state.asking.insert(id)
        state.actions.append(watch.requestProgress)
    }

    private func leave(_ id: Int) {
        update { state in
            guard let seat: Seat = state.seats.removeValue(forKey: id) else { return }
            state.asking.remove(id)
            let last: (any WatchStream)? = state.seats.isEmpty ? state.source.take()?.watch : nil
            state.actions.append {
                seat.ownWatch?.cancel()
                last?.cancel()
                seat.pending?.done(.failure(.cancelled))
            }
        }
    }

    /// Answers a seat's pending call, unless it has to wait.
    private func serve(_ id: Int, _ state: inout State, tellsProgress: Bool = false) {
        guard var seat: Seat = state.seats[id], let (bytesMax, done) = seat.pending else { return }
        defer { state.seats[id] = seat }
        guard let batch = state.source?.backlog.events(after: seat.position, bytesMax: bytesMax)
        else {
            let request = WatchRequest(range, startRevision: seat.position + 1)
            let own = seat.ownWatch ?? summaries?.watch(request, store) ?? store.watch(request)
            (seat.ownWatch, seat.pending) = (own, nil)
            return state.actions.append { [wantsProgress = seat.wantsProgress] in
                if wantsProgress { own.requestProgress() }
                own.next(bytesMax: bytesMax) { self.pass($0, to: id, done) }
            }
        }
        if let own = seat.ownWatch.take() { state.actions.append(own.cancel) }
        seat.position = batch.revision
        guard !batch.events.isEmpty || tellsProgress else { return }
        seat.pending = nil
        if batch.events.isEmpty { seat.wantsProgress = false }
        state.actions.append { done(.success(batch)) }
    }

    private func pass(_ result: Result<WatchBatch, StoreError>, to id: Int, _ done: Answer) {
        if case .success(let batch) = result {
            state.withLock { state in
                guard var seat: Seat = state.seats[id] else { return }
                seat.position = max(seat.position, batch.revision)
                if batch.events.isEmpty { seat.wantsProgress = false }
                state.seats[id] = seat
            }
        }
        done(result)
    }

    // MARK: The source

    private func start(after position: Int64, _ state: inout State) {
        let revision: Int64 = min(position, store.newestRevision ?? position)
        let watch: any WatchStream = store.watch(WatchRequest(range, startRevision: revision + 1))
        state.source = (watch, EventBacklog(after: revision))
        Task(priority: .utility) { await self.follow(watch) }
    }

    private func follow(_ watch: any WatchStream) async {
        // Hashes of each key and of its last summary.
        var sent: [Int: Int] = [:]
        while var batch: WatchBatch = try? await watch.next(bytesMax: Self.batchBytesMax) {
            if let summaries {
                batch.events = batch.events.compactMap { event in
                    let key: Int = BytesKey(event.keyValue.key).hashValue
                    let made: KeyValue = summaries.make(event.keyValue)
                    let hash: Int? = event.kind == .put ? BytesKey(made.value).hashValue : nil
                    defer { sent[key] = hash }
                    if hash != nil, sent[key] == hash { return nil }
                    return Event(kind: event.kind, keyValue: made, previous: nil)
                }
            }
            update { state in
                guard state.source?.watch === watch else { return }
                state.source?.backlog.append(batch)
                let held: Int = state.source?.backlog.heldBytes ?? 0
                if !state.isResting || held == 0 || held > backlogBytesMax / 2 { release(&state) }
            }
        }
        update { state in
            guard state.source?.watch === watch else { return }
            (state.source, state.asking) = (nil, [])
            for id in Array(state.seats.keys) { serve(id, &state) }
        }
    }

    private func release(_ state: inout State) {
        guard let held: Int = state.source?.backlog.heldBytes else { return }
        let kept: Int = min(backlogBytesMax, state.seats.count * Self.backlogBytesPerHost)
        state.source?.backlog.release(keeping: kept)
        let asking: Set<Int> = state.asking
        state.asking = []
        for id in held > 0 ? Array(state.seats.keys) : Array(asking) {
            serve(id, &state, tellsProgress: asking.contains(id))
        }
        let pause: Int = state.seats.count / Self.hostsPerMillisecond
        guard held > 0, !state.isResting, pause >= Self.pauseMilliseconds.lowerBound else { return }
        state.isResting = true
        Task(priority: .utility) {
            try? await Task.sleep(for: .milliseconds(min(pause, Self.pauseMilliseconds.upperBound)))
            self.update { state in
                state.isResting = false
                if state.source?.backlog.heldBytes != 0 { self.release(&state) }
            }
        }
    }
}
