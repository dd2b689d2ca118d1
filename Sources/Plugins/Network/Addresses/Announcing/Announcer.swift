package import AddressRecords
package import Basics
import Dispatch
import Kinds
package import Logging
import Objects
package import Store

/// Holds the leases of one process, and keeps their addresses on the host's interfaces.
///
/// It works on a queue of its own, so that a busy process still renews in time.
package final class Announcer: @unchecked Sendable {
    // Sendable because everything mutable is used on `queue` only.
    private static let linkCheckMilliseconds: UInt64 = 1_000
    /// How long an address is left to other hosts after the kernel has refused it.
    private static let refusalMilliseconds: UInt64 = 10_000

    private let scope: AddressLease.Scope
    private let store: any Store
    private let log: Logger
    private let queue: DispatchQueue = DispatchQueue(label: "announcer")
    private let firstWish = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
    private var core: AnnouncerCore
    private var wanted: Set<IPAddress> = []
    private var refused: [IPAddress: MonotonicTime] = [:]
    private var links: (all: [Link], read: MonotonicTime)?
    /// Where each address is assigned.
    private var assigned: [IPAddress: Link] = [:]
    private var neighbours: Neighbours = Neighbours()
    private var timer: (due: MonotonicTime, work: DispatchWorkItem)?
    private var warnings: Set<String> = []
    private var isStopped: Bool = false

    /// `host` is the name of the host's Node.
    package init(_ scope: AddressLease.Scope, host: String, store: any Store, log: Logger) {
        self.scope = scope
        self.store = store
        self.log = log
        core = AnnouncerCore(scope, host: host)
    }

    /// Replaces the addresses that this host can serve. It competes for those on its subnets.
    package func want(_ addresses: Set<IPAddress>, offers: [IPAddress: AnnouncerCore.Offer] = [:]) {
        if !addresses.isEmpty { firstWish.continuation.yield() }
        queue.async {
            self.wanted = addresses
            self.core.take(.offers(offers), now: .now())
            self.step()
        }
    }

    /// Runs until the task is cancelled, and then takes the addresses off the host. It does not
    /// use the store before an address is wanted.
    package func run() async {
        for await _ in firstWish.stream {
            while !Task.isCancelled {
                try? await followRecords()
                try? await Task.sleep(for: .milliseconds(200))
            }
        }
        await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
            queue.async {
                self.wanted = []
                self.step()
                self.isStopped = true
                done.resume()
            }
        }
    }

    private func followRecords() async throws {
        let listed: RangeResponse = try await store.range(RangeRequest(scope.range))
        var records: [Bytes: AnnouncerCore.Record] = [:]
        for stored in listed.keyValues { records[stored.key] = Self.record(stored) }
        let watch: any WatchStream = store.watch(
            WatchRequest(scope.range, startRevision: listed.revision + 1))
        defer { watch.cancel() }
        try await withTaskCancellationHandler {
            while true {
                let pairs = records.values.map { ($0.lease.address, $0) }
                post(.records(Dictionary(pairs) { first, _ in first }))
                for event in try await watch.next().events {
                    records[event.keyValue.key] =
                        event.kind == .put ? Self.record(event.keyValue) : nil
                }
            }
        } onCancel: {
            watch.cancel()
        }
    }

    private static func record(_ stored: KeyValue) -> AnnouncerCore.Record? {
        (try? Object.decode(stored, as: .lease)).flatMap(AddressLease.init).map {
            AnnouncerCore.Record($0, session: stored.lease, revision: stored.modRevision)
        }
    }

    private func post(_ input: AnnouncerCore.Input) {
        queue.async {
            self.core.take(input, now: .now())
            self.step()
        }
    }

    // MARK: On the queue

    private func assertOnQueue() {
        #if DEBUG
            dispatchPrecondition(condition: .onQueue(queue))
        #endif
    }

    private func step() {
        assertOnQueue()
        guard !isStopped else { return }
        let now: MonotonicTime = .now()
        refused = refused.filter { now < $0.value }
        var places: [IPAddress: Link] = [:]
        if !wanted.isEmpty {
            let all: [Link] = currentLinks(now)
            for address in wanted where refused[address] == nil {
                places[address] = all.first { $0.reaches(address) }
            }
        }
        core.take(.wanted(places.mapValues(\.hardwareText)), now: now)
        for answer in neighbours.answers() where places[answer.address]?.index == answer.link {
            // A second interface on the same link answers for the addresses of the first.
            let isOwn = links?.all.contains { $0.hardwareText == answer.machine } == true
            if isOwn { continue }
            core.take(.answered(answer.address, by: answer.machine), now: now)
        }
        for effect in core.step(now: now) { perform(effect, places, now) }
        if !core.isSearching { neighbours.close() }
        let check: MonotonicTime? =
            wanted.isEmpty ? nil : now.advanced(milliseconds: Self.linkCheckMilliseconds)
        if let due = [core.nextStep, check].compactMap({ $0 }).min() { wake(at: due, now) }
    }

    private func wake(at due: MonotonicTime, _ now: MonotonicTime) {
        if let timer, timer.due <= due { return }
        timer?.work.cancel()
        let work = DispatchWorkItem {
            self.timer = nil
            self.step()
        }
        timer = (due, work)
        let pause: UInt64 = due <= now ? 0 : due.milliseconds(since: now)
        queue.asyncAfter(deadline: .now() + .milliseconds(Int(pause) + 1), execute: work)
    }

    /// A search needs to see at once that an address has left this host.
    private func currentLinks(_ now: MonotonicTime) -> [Link] {
        let ageMax: UInt64 = core.isSearching ? 90 : Self.linkCheckMilliseconds
        if let links, now.milliseconds(since: links.read) < ageMax { return links.all }
        guard let all = Link.all() else { return links?.all ?? [] }
        links = (all, now)
        return all
    }

    private func perform(
        _ effect: AnnouncerCore.Effect, _ places: [IPAddress: Link], _ now: MonotonicTime
    ) {
        switch effect {
        case .openSession:
            store.leaseGrant(id: 0, ttlSeconds: AddressLease.seconds) { result in
                if case .success(let lease) = result { self.post(.opened(lease.id, asked: now)) }
            }
        case .renew(let session):
            store.leaseKeepAlive(id: session) { result in
                switch result {
                case .success: self.post(.renewed(session, asked: now))
                case .failure(let error): self.failed(error, session)
                }
            }
        case .claim(let lease, let session, let revision):
            if let machine = lease.answeredBy {
                warn("\(lease.address) is not taken: the machine \(machine) answers for it")
            }
            claim(lease, session, over: revision)
        case .release(let address, let revision):
            let key: Bytes = scope.key(of: address)
            let request = CommitRequest(
                guards: [.modRevision(key: key, equals: revision)], mutations: [.delete(key: key)])
            // It is tried again while the record is there.
            store.commit(request) { _ in }
        case .probe(let address):
            // The kernel does not answer its own probes.
            if assigned[address] == nil,
                let own = links?.all.first(where: { $0.addresses.contains(address) })
            {
                return core.take(.answered(address, by: own.hardwareText), now: now)
            }
            attempt(address, places, now) { (link: Link) throws(LinkError) in
                try neighbours.probe(address, on: link)
            }
        case .assign(let address):
            attempt(address, places, now) { (link: Link) throws(LinkError) in
                try link.assign(address, for: AnnouncerCore.lifetime)
                if assigned.updateValue(link, forKey: address) == nil {
                    log.info("announcing \(address) on \(link.name)")
                }
            }
        case .announce(let address):
            attempt(address, places, now) { (link: Link) throws(LinkError) in
                try neighbours.announce(address, on: link)
            }
        case .remove(let address):
            guard let link = assigned.removeValue(forKey: address) else { return }
            link.remove(address)
            log.info("no longer announcing \(address)")
        }
    }

    private func claim(_ lease: AddressLease, _ session: Int64, over revision: Int64) {
        var random = SystemRandomNumberGenerator()
        let object: Object = lease.object(uid: Names.uid(using: &random), now: .now())
        let request = CommitRequest(
            guards: [.modRevision(key: object.key, equals: revision)],
            mutations: [.put(key: object.key, value: object.encodeStored(), lease: session)])
        store.commit(request) { result in
            guard case .failure(let error) = result else { return }
            self.failed(error, session)
        }
    }

    /// Called on any thread. While no server answers, the process says so elsewhere.
    private func failed(_ error: StoreError, _ session: Int64) {
        if error.code == .notFound { return post(.expired(session)) }
        guard error.code != .unavailable, error.code != .timeout else { return }
        queue.async { self.warn("cannot hold the lease of an address: \(error.message)") }
    }

    /// A host that cannot use its link leaves the address to others.
    private func attempt(
        _ address: IPAddress, _ places: [IPAddress: Link], _ now: MonotonicTime,
        _ body: (Link) throws(LinkError) -> Void
    ) {
        guard let link = places[address] else { return }
        do { try body(link) } catch {
            warn("cannot announce \(address) on \(link.name): \(error)")
            refused[address] = now.advanced(milliseconds: Self.refusalMilliseconds)
        }
    }

    private func warn(_ text: String) {
        assertOnQueue()
        if warnings.count > 1_000 { warnings = [] }
        if warnings.insert(text).inserted { log.warning(text) }
    }
}
