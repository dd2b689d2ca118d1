import Basics
import Documents
import EtcdMessages
import HTTP
import NIOCore
import Store

/// What an API server sends to its store: guarded updates, a watch with previous values for each
/// resource, paged lists and compactions. It lists the objects first, to learn their revisions.
///
/// Lists follow the number of writes and not the time, so that every store does the same work for
/// a write. The run is over when the last write's event has arrived.
final class KubernetesLoad: @unchecked Sendable {
    // Sendable because everything runs on one event loop.
    private static let pageObjects: Int64 = 100
    private static let writesPerPage: Int = 200

    private let connection: HTTPClientConnection
    private let writers: Int
    private let milliseconds: UInt64
    private let writesMax: Int
    private let compactionWrites: Int
    private let objects: ObjectSet
    private var compactions: CompactionSchedule?
    private var random: SeededRandom
    /// By object: its last known state, or nil while it is being written.
    private var known: [ObjectSet.Stored?]
    /// The objects in the order of their turns, which is another one in each pass.
    private var order: [Int]
    private var turn: Int = 0
    private var begun: Int = 0
    private var busyWriters: Int = 0
    private var events: Int = 0
    private var openWatches: Int = 0
    private var pages: Int = 0
    /// Pages and compactions take turns, so that no page loses its revision on the way.
    private var isListingOrCompacting: Bool = false
    /// The request for the next page of an unfinished list.
    private var nextPage: RangeRequest?
    private var lists: Int = 0
    private var listedRevision: Int64 = 0
    private var start = MonotonicTime(nanoseconds: 0)
    private var report = Report(times: [], seconds: 0)
    private var done: ((Report) -> Void)?

    /// - Parameters:
    ///   - writers: at most as many as there are objects.
    ///   - writesMax: 0 for no limit. The first writes reach each object once.
    ///   - compactionWrites: the writes from one compaction to the next; 0 for no compactions.
    init(
        _ connection: HTTPClientConnection, objects: ObjectSet, writers: Int, milliseconds: UInt64,
        writesMax: Int, compactionWrites: Int, seed: UInt64
    ) {
        (self.connection, self.objects) = (connection, objects)
        (self.writers, self.milliseconds, self.writesMax) = (writers, milliseconds, writesMax)
        self.compactionWrites = compactionWrites
        random = SeededRandom(seed: seed)
        order = (0..<objects.count).shuffled(using: &random)
        known = (0..<objects.count).map { ObjectSet.Stored(number: $0) }
    }

    /// - Parameter beforeWriting: is called once the objects are listed and the watches are open.
    func run(beforeWriting: () -> Void) async -> String {
        let prepared: Report = await perform { $0.learnObjects() }
        guard prepared.failed == 0 else { return prepared.json }
        beforeWriting()
        return await perform { $0.beginWriting() }.json
    }

    /// Starts a stage on the event loop, and waits until it calls `finish`.
    private func perform(_ stage: @escaping @Sendable (KubernetesLoad) -> Void) async -> Report {
        await withCheckedContinuation { continuation in
            connection.eventLoop.execute {
                self.done = { continuation.resume(returning: $0) }
                if self.report.failed == 0 { stage(self) } else { self.finish(nil) }
            }
        }
    }

    private func learnObjects() {
        guard lists < objects.lists else {
            for resource in 0..<ObjectSet.resources { watch(resource) }
            return
        }
        readPage(
            each: { if $0.number < self.known.count { self.known[$0.number] = $0 } },
            then: learnObjects)
    }

    private func beginWriting() {
        if compactionWrites > 0 {
            compactions = CompactionSchedule(
                intervalWrites: compactionWrites, startRevision: listedRevision)
        }
        (start, pages, report.bytes, busyWriters) = (.now(), 0, 0, writers)
        for _ in 0..<writers { write() }
    }

    private func write() {
        let now = MonotonicTime.now()
        guard done != nil, now < start.advanced(milliseconds: milliseconds),
            writesMax == 0 || begun < writesMax
        else {
            busyWriters -= 1
            return advance()
        }
        begun += 1
        let old: ObjectSet.Stored = takeObject()
        let key: Bytes = objects.key(old.number)
        let value: Bytes = objects.values.value(old.number, version: old.version + 1)
        let request = TransactionRequest(
            compares: [Compare(.key(key), .equal, .modRevision(old.revision))],
            success: [.put(PutRequest(key: key, value: value))],
            failure: [.range(RangeRequest(.key(key)))])
        var new = ObjectSet.Stored(number: old.number, revision: 0, version: old.version + 1)
        ResponseReader { response throws(WatchFault) in
            new.revision = try Self.revision(ofSuccess: response)
        } end: { [self] failure in
            if let failure { return finish(failure) }
            guard new.revision > old.revision else { return finish("a write without a revision") }
            known[new.number] = new
            report.writes += 1
            report.revision = max(report.revision, new.revision)
            let nanoseconds: UInt64 = MonotonicTime.now().nanoseconds - now.nanoseconds
            report.times.append(UInt32(clamping: nanoseconds / 1000))
            advance()
            write()
        }.call("/etcdserverpb.KV/Txn", request.protobufBytes, on: connection)
    }

    /// The next object that no writer holds.
    private func takeObject() -> ObjectSet.Stored {
        while true {
            if turn == order.count {
                order.shuffle(using: &random)
                turn = 0
            }
            turn += 1
            if let free: ObjectSet.Stored = known[order[turn - 1]].take() { return free }
        }
    }

    private static func revision(ofSuccess response: WireFields) throws(WatchFault) -> Int64 {
        var fields: WireFields = response
        var (revision, hasSucceeded): (Int64, Bool) = (0, false)
        while let field = try fields.next() {
            if field.number == 1 { revision = try Self.revision(ofHeader: fields.within(field)) }
            if field.number == 2 { hasSucceeded = field.value != 0 }
        }
        guard hasSucceeded else { throw WatchFault(text: "a compare has failed") }
        return revision
    }

    private static func revision(ofHeader header: WireFields) throws(WatchFault) -> Int64 {
        var fields: WireFields = header
        while let field = try fields.next() {
            if field.number == 3 { return Int64(clamping: field.value) }
        }
        return 0
    }

    // MARK: Watches

    private func watch(_ resource: Int) {
        var request = WatchRequest(.prefix(objects.prefix(of: resource)))
        request.wantsPrevious = true
        var last: Int64 = 0
        ResponseReader { [self] response throws(WatchFault) in
            var fields: WireFields = response
            while let field = try fields.next() {
                switch field.number {
                case 3:
                    openWatches += 1
                    if openWatches == ObjectSet.resources { finish(nil) }
                case 4: throw WatchFault(text: "a watch was cancelled")
                case 11:
                    last = try revision(ofEvent: fields.within(field), after: last)
                    report.bytes += field.range.count
                    events += 1
                    compactions?.sawEvent(of: last)
                    advance()
                default: break
                }
            }
        } end: { [self] failure in
            finish(failure ?? "a watch has ended")
        }.call(
            "/etcdserverpb.Watch/Watch",
            WatchStreamRequest.create(WatchCreateRequest(request)).protobufBytes, on: connection,
            staysOpen: true)
    }

    private func revision(
        ofEvent event: WireFields, after last: Int64
    ) throws(WatchFault) -> Int64 {
        var fields: WireFields = event
        var (new, old) = (ObjectSet.Stored(), ObjectSet.Stored())
        while let field = try fields.next() {
            if field.number == 2 { new = try objects.read(fields.within(field)) }
            if field.number == 3 { old = try objects.read(fields.within(field)) }
        }
        guard new.version == old.version + 1 else {
            throw WatchFault(text: "the event of revision \(new.revision) lacks its previous value")
        }
        guard new.revision > last else {
            throw WatchFault(text: "revision \(new.revision) came after \(last)")
        }
        return new.revision
    }

    // MARK: Lists

    /// Reads the next page of the current list, at its first page's revision.
    private func readPage(
        each: @escaping (ObjectSet.Stored) -> Void, then next: @escaping () -> Void
    ) {
        let prefix: Bytes = objects.prefix(ofList: lists)
        var request: RangeRequest =
            nextPage.take() ?? RangeRequest(.prefix(prefix), limit: Self.pageObjects)
        let message: Bytes = request.protobufBytes
        isListingOrCompacting = true
        ResponseReader { [self] response throws(WatchFault) in
            var fields: WireFields = response
            var (found, left, last, hasMore): (Int, UInt64, Int, Bool) = (0, 0, 0, false)
            while let field = try fields.next() {
                switch field.number {
                case 1 where request.revision == 0:
                    request.revision = try Self.revision(ofHeader: fields.within(field))
                case 2:
                    let stored: ObjectSet.Stored = try objects.read(fields.within(field))
                    each(stored)
                    (found, last) = (found + 1, stored.number)
                    report.bytes += field.range.count
                case 3: hasMore = field.value != 0
                case 4: left = field.value
                default: break
                }
            }
            guard found == min(left, UInt64(Self.pageObjects)), hasMore == (left > found) else {
                throw WatchFault(text: "a page has \(found) of \(left) objects")
            }
            listedRevision = request.revision
            request.range.start = objects.key(last) + [0]
            if hasMore { nextPage = request } else { lists += 1 }
        } end: { [self] failure in
            if let failure { return finish(failure) }
            pages += 1
            isListingOrCompacting = false
            next()
        }.call("/etcdserverpb.KV/Range", message, on: connection)
    }

    // MARK: Compactions

    private func compact(to revision: Int64) {
        // A client starts its list again when the revision of its first page has been compacted.
        if let page: RangeRequest = nextPage, page.revision < revision { nextPage = nil }
        isListingOrCompacting = true
        ResponseReader { _ in
        } end: { [self] failure in
            if let failure { return finish(failure) }
            report.compactions += 1
            report.compactRevision = revision
            isListingOrCompacting = false
            advance()
        }.call(
            "/etcdserverpb.KV/Compact", CompactionRequest(revision: revision).protobufBytes,
            on: connection)
    }

    // MARK: Progress

    /// Compacts or reads a page if that is due, and ends the run once nothing is left to wait for.
    private func advance() {
        guard done != nil, !isListingOrCompacting else { return }
        if let revision: Int64 = compactions?.takeDue(afterWrites: report.writes) {
            compact(to: revision)
        } else if pages < report.writes / Self.writesPerPage {
            readPage(each: { _ in }, then: advance)
        } else if busyWriters == 0, events >= report.writes {
            finish(events == report.writes ? nil : "\(events) events for \(report.writes) writes")
        }
    }

    private func finish(_ failure: String?) {
        report.seconds = Double(MonotonicTime.now().nanoseconds - start.nanoseconds) / 1e9
        if let failure { (report.failed, report.firstFailure) = (1, failure) }
        done.take()?(report)
    }
}
