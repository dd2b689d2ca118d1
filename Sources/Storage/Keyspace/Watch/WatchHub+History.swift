import Basics

extension WatchHub {
    /// Watchers that are behind and pages of large commits take turns.
    func runHistory() {
        while true {
            let work = inner.wait { inner -> (HistoryTurn?, LargeCommit.Read?)? in
                let (turn, read) = (inner.takeBehind(), inner.takePageRead())
                return turn == nil && read == nil && !inner.stopped ? nil : (turn, read)
            }
            if work.0 == nil, work.1 == nil { return }
            if let turn = work.0 { serveHistory(turn) }
            if let read = work.1 { serve(read) }
        }
    }

    /// One turn: reads history, then answers the watchers or puts them where they belong now.
    func serveHistory(_ turn: HistoryTurn) {
        let found: HistoryTurn.Found
        do throws(KeyspaceError) {
            found =
                try readers.read { view throws(KeyspaceError) in try view.events(turn) }
                ?? .failure(.stopped)
        } catch {
            found = .failure(StoreError(error))
        }
        WakeBatch.whole { for watch in [turn.watch] + turn.others { answer(watch, with: found) } }
    }

    private func answer(_ watch: KeyspaceWatch, with found: HistoryTurn.Found) {
        var large: (@Sendable (LargeCommit) -> Void)?
        let answer = inner.withLock { inner -> Answer? in
            switch found {
            case .failure(let error):
                if watch.progress.value.ended == nil { watch.progress.value.ended = error }
            case .batch(let batch):
                let isRepeated = Mutant.isOn(.historyRepeats) && !batch.events.isEmpty
                watch.progress.value.position = batch.revision + (isRepeated ? 0 : 1)
                if !batch.events.isEmpty, watch.progress.value.ended == nil {
                    return inner.answer(watch, .success(batch))
                }
            case .large(let commit):
                guard watch.progress.value.ended == nil else { break }
                watch.progress.value.position = commit.revision + 1
                watch.progress.value.answered = commit.revision
                large = watch.progress.value.takePending()?.large
                precondition(large != nil, "only a watcher that takes pages is answered with them")
            }
            return inner.serve(watch)
        }
        if case .large(let commit) = found { large?(commit) }
        if let answer { answer.done(answer.result) }
    }

    func enqueue(_ read: LargeCommit.Read) {
        guard !servesHistoryOnCaller else { return serve(read) }
        var isQueued: Bool = false
        inner.wakeAll { inner in
            // The thread has found the commit, and runs until the hub stops.
            isQueued = !inner.stopped
            if isQueued { inner.pageReads.append(read) }
        }
        if !isQueued { read.done(.failure(.stopped)) }
    }

    private func serve(_ read: LargeCommit.Read) {
        do throws(KeyspaceError) {
            read.done(
                try readers.read { view throws(KeyspaceError) in try view.page(read) }
                    ?? .failure(.stopped))
        } catch {
            read.done(.failure(StoreError(error)))
        }
    }
}

extension WatchHub.Inner {
    /// The turn of the watcher that has waited longest, with the next ones if they are alike.
    mutating func takeBehind() -> HistoryTurn? {
        guard !stopped, let first: KeyspaceWatch = behind.first else { return nil }
        var turn: HistoryTurn = self.turn(of: first)
        let others = behind.dropFirst().prefix { turn.isAlike(self.turn(of: $0)) }
        turn.others = Array(others)
        behind.removeFirst(1 + turn.others.count)
        for watch in [first] + turn.others { watch.progress.value.isBehind = false }
        return turn
    }

    private func turn(of watch: KeyspaceWatch) -> HistoryTurn {
        let pending: KeyspaceWatch.Pending? = watch.progress.value.pending
        return HistoryTurn(
            watch: watch,
            position: Mutant.isOn(.behindBeginsAgain)
                ? watch.request.startRevision : watch.progress.value.position,
            bytesMax: pending?.bytesMax ?? 0,
            commitBytesMax: pending?.large == nil ? .max : commitBytesMax)
    }

    fileprivate mutating func takePageRead() -> LargeCommit.Read? {
        pageReads.isEmpty ? nil : pageReads.removeFirst()
    }
}
