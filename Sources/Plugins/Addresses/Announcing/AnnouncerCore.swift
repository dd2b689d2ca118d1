package import AddressRecords
package import Basics

/// Decides when one process takes, keeps and gives up its addresses. Pure.
///
/// The kernel removes an address after `lifetime`, and only a confirmed renewal of the session
/// extends that. A process that is killed, stopped or cut off thus loses the address without doing
/// anything. Nobody claims an address while a machine answers for it.
package struct AnnouncerCore: Sendable {
    /// A Lease object as the store has it.
    package struct Record: Sendable, Hashable {
        package let lease: AddressLease
        /// The store's lease that it is attached to; 0 for none.
        package let session: Int64
        package let revision: Int64

        package init(_ lease: AddressLease, session: Int64, revision: Int64) {
            self.lease = lease
            self.session = session
            self.revision = revision
        }
    }

    /// What this host has open at a Gateway's address. The host with the most ports gets it.
    package struct Offer: Sendable, Hashable {
        package var openPorts: Int
        /// If a port is missing, the host lets others claim first.
        package var isComplete: Bool

        package init(openPorts: Int = 0, isComplete: Bool = true) {
            self.openPorts = openPorts
            self.isComplete = isComplete
        }
    }

    package enum Input: Sendable {
        /// The addresses that this host can serve.
        case wanted(Set<IPAddress>)
        case offers([IPAddress: Offer])
        /// All records of the scope.
        case records([IPAddress: Record])
        /// The store has granted or renewed the session, upon a request of this time.
        case opened(Int64, asked: MonotonicTime)
        case renewed(Int64, asked: MonotonicTime)
        case expired(Int64)
        /// A machine with this hardware address has the address.
        case answered(IPAddress, by: String)
    }

    package enum Effect: Sendable, Hashable {
        case openSession
        case renew(Int64)
        /// Ask the link who has the address.
        case probe(IPAddress)
        /// Write the record if it still has this revision; 0 if there is none.
        case claim(IPAddress, session: Int64, answeredBy: String?, openPorts: Int, revision: Int64)
        /// Delete the record if it still has this revision.
        case release(IPAddress, revision: Int64)
        /// Give the address to the interface for `lifetime`.
        case assign(IPAddress)
        /// Tell the neighbours that the address is here.
        case announce(IPAddress)
        case remove(IPAddress)
    }

    private struct Search: Sendable {
        var due: MonotonicTime
        /// Probes since the last answer.
        var unanswered: Int = 0
        /// The first of the answers that have come without a gap.
        var answer: (by: String, since: MonotonicTime)?
    }

    private struct Entry: Sendable {
        var search: Search?
        var assigned: MonotonicTime?
        var announcements: Int = 0
        /// No further write starts before this.
        var nextWrite: MonotonicTime = MonotonicTime(nanoseconds: 0)
        /// Whether a host of the cluster has announced it, so that it is moving.
        var wasAnnounced: Bool = false
        /// Since when this host has had more ports open than the holder.
        var aheadSince: MonotonicTime?
    }

    package static let lifetime: Duration = .seconds(2)

    // In milliseconds.
    private static let renewalPause: UInt64 = 250
    private static let confirmationAgeMax: UInt64 = 1_000
    private static let probePause: UInt64 = 100
    private static let writePause: UInt64 = 500
    /// Longer than a former holder can keep an address. A machine that still answers after that is
    /// not of this cluster.
    private static let strangerAge: UInt64 = 5_000
    private static let strangerProbePause: UInt64 = 300
    /// Longer than the delay between the first and the last host opening a new port.
    private static let takeoverAge: UInt64 = 3_000

    private let host: String
    private var wanted: Set<IPAddress> = []
    private var offers: [IPAddress: Offer] = [:]
    /// Nil until the store has been read.
    private var records: [IPAddress: Record]?
    private var entries: [IPAddress: Entry] = [:]
    private var session: (id: Int64, confirmed: MonotonicTime)?
    private var nextSessionCall: MonotonicTime = MonotonicTime(nanoseconds: 0)
    /// Set anew by each step.
    private var needsSession: Bool = false

    package init(host: String) { self.host = host }

    /// Whether answers to probes are awaited.
    package var isSearching: Bool { entries.values.contains { $0.search != nil } }

    /// When `step` is due again without any input; nil for never.
    package var nextStep: MonotonicTime? {
        var times: [MonotonicTime] = needsSession ? [nextSessionCall] : []
        for entry in entries.values {
            if let search = entry.search { times.append(search.due) }
            if let assigned = entry.assigned { times.append(Self.end(of: assigned)) }
        }
        return times.min()
    }

    package mutating func take(_ input: Input, now: MonotonicTime) {
        switch input {
        case .wanted(let addresses): wanted = addresses
        case .offers(let all): offers = all
        case .records(let all): records = all
        case .opened(let id, let asked):
            guard session == nil else { return }
            session = (id, asked)
            nextSessionCall = asked.advanced(milliseconds: Self.renewalPause)
        case .renewed(let id, let asked):
            if let old = session, old.id == id, old.confirmed < asked { session = (id, asked) }
        case .expired(let id):
            guard session?.id == id else { return }
            (session, nextSessionCall) = (nil, now)
            // The claims that it was to hold have failed.
            for address in Array(entries.keys) { entries[address]?.nextWrite = now }
        case .answered(let address, let machine):
            guard var search = entries[address]?.search else { return }
            search.unanswered = 0
            search.answer = (machine, search.answer?.since ?? now)
            entries[address]?.search = search
        }
    }

    /// The effects are to be carried out in their order. None may wait for the store.
    package mutating func step(now: MonotonicTime) -> [Effect] {
        var effects: [Effect] = []
        needsSession = false
        guard let records else { return effects }
        let own: [IPAddress] = records.filter { isOwn($0.value) }.map(\.key)
        for address in wanted.union(entries.keys).union(own).sorted() {
            var entry: Entry = entries[address] ?? Entry()
            advance(&entry, address, records[address], now, &effects)
            let isOver: Bool = !wanted.contains(address) && entry.nextWrite <= now
            entries[address] = isOver ? nil : entry
        }
        if !needsSession {
            session = nil
        } else if nextSessionCall <= now {
            effects.append(session.map { .renew($0.id) } ?? .openSession)
            nextSessionCall = now.advanced(
                milliseconds: session == nil ? Self.writePause : Self.renewalPause)
        }
        return effects
    }

    private func isOwn(_ record: Record) -> Bool { record.session == session?.id }

    private mutating func advance(
        _ entry: inout Entry, _ address: IPAddress, _ record: Record?, _ now: MonotonicTime,
        _ effects: inout [Effect]
    ) {
        let isWanted: Bool = wanted.contains(address)
        if let assigned = entry.assigned,
            !isWanted || record?.lease.holder ?? host != host || Self.end(of: assigned) <= now
        {
            entry.assigned = nil
            effects.append(.remove(address))
        }
        // A claim that is on its way needs its session.
        if now < entry.nextWrite, session != nil { needsSession = true }
        compare(&entry, address, isWanted ? record : nil, now, &effects)
        guard let record else {
            guard isWanted else { return entry.search = nil }
            return acquire(&entry, address, now, &effects)
        }
        entry.wasAnnounced = record.lease.answeredBy == nil
        let isHeld: Bool = isOwn(record)
        needsSession = needsSession || isHeld
        // A record without a session, as an edit leaves it, would stay for ever.
        var releases: Bool = isWanted ? record.session == 0 : isHeld
        if isHeld, isWanted, record.lease.answeredBy != nil {
            releases = search(&entry, address, pause: Self.strangerProbePause, now, &effects)
        } else {
            entry.search = nil
            if isHeld, isWanted { keep(&entry, address, now, &effects) }
        }
        guard releases else { return }
        // If this write fails, the session's renewals cause further steps, which repeat it.
        needsSession = true
        guard entry.nextWrite <= now else { return }
        entry.nextWrite = now.advanced(milliseconds: Self.writePause)
        entry.search = nil
        effects.append(.release(address, revision: record.revision))
    }

    /// Keeps the number of ports in the host's own record true, and replaces the record of a host
    /// that has fewer.
    private mutating func compare(
        _ entry: inout Entry, _ address: IPAddress, _ record: Record?, _ now: MonotonicTime,
        _ effects: inout [Effect]
    ) {
        let ports: Int = offers[address]?.openPorts ?? 0
        guard let record, record.lease.answeredBy == nil, record.session != 0,
            isOwn(record) ? ports != record.lease.openPorts : ports > record.lease.openPorts
        else { return entry.aheadSince = nil }
        needsSession = true
        if !isOwn(record) {
            let since: MonotonicTime = entry.aheadSince ?? now
            entry.aheadSince = since
            guard now.milliseconds(since: since) >= Self.takeoverAge else { return }
        }
        claim(&entry, address, answeredBy: nil, over: record.revision, now, &effects)
    }

    private func claim(
        _ entry: inout Entry, _ address: IPAddress, answeredBy machine: String?,
        over revision: Int64, _ now: MonotonicTime, _ effects: inout [Effect]
    ) {
        guard let session, entry.nextWrite <= now else { return }
        entry.nextWrite = now.advanced(milliseconds: Self.writePause)
        effects.append(
            .claim(
                address, session: session.id, answeredBy: machine,
                openPorts: offers[address]?.openPorts ?? 0, revision: revision))
    }

    private func keep(
        _ entry: inout Entry, _ address: IPAddress, _ now: MonotonicTime, _ effects: inout [Effect]
    ) {
        guard let confirmed = session?.confirmed,
            now.milliseconds(since: confirmed) < Self.confirmationAgeMax,
            entry.assigned.map({ $0 < confirmed }) ?? true
        else { return }
        // Packets get lost, so the announcement is repeated with the next renewals.
        if entry.assigned == nil { entry.announcements = 5 }
        entry.assigned = now
        effects.append(.assign(address))
        guard entry.announcements > 0 else { return }
        entry.announcements -= 1
        effects.append(.announce(address))
    }

    private mutating func acquire(
        _ entry: inout Entry, _ address: IPAddress, _ now: MonotonicTime, _ effects: inout [Effect]
    ) {
        // After a stall, the host that still answers for the address takes it again at once.
        let isFree: Bool =
            entry.assigned != nil || search(&entry, address, pause: Self.probePause, now, &effects)
        let stranger: String? = entry.search?.answer.flatMap {
            now.milliseconds(since: $0.since) >= Self.strangerAge ? $0.by : nil
        }
        guard isFree || stranger != nil else { return }
        needsSession = true
        claim(&entry, address, answeredBy: stranger, over: 0, now, &effects)
    }

    /// Probes until the search is ended. Returns whether the latest probes went unanswered.
    private func search(
        _ entry: inout Entry, _ address: IPAddress, pause: UInt64, _ now: MonotonicTime,
        _ effects: inout [Effect]
    ) -> Bool {
        // Hosts start at different times, which spreads the addresses over them.
        let delay = UInt64(CRC32C.checksum(address.bytes + host.utf8)) % Self.probePause
        var search: Search = entry.search ?? Search(due: now.advanced(milliseconds: delay))
        // What was heard, or not heard, before a stall says nothing about the present.
        if now.milliseconds(since: search.due) > Self.confirmationAgeMax {
            search = Search(due: now)
        }
        let needed: Int =
            (entry.wasAnnounced ? 2 : 5) + (offers[address]?.isComplete == false ? 4 : 0)
        if search.due <= now {
            search.unanswered = min(search.unanswered + 1, needed + 1)
            search.due = now.advanced(milliseconds: pause)
            effects.append(.probe(address))
        }
        // The newest probe has had no time for its answer.
        let isSilent: Bool = search.unanswered > needed
        if isSilent { search.answer = nil }
        entry.search = search
        return isSilent
    }

    private static func end(of assigned: MonotonicTime) -> MonotonicTime {
        assigned.advanced(milliseconds: UInt64(lifetime.wholeMilliseconds))
    }
}
