package import AddressRecords
package import Basics

/// Decides when one process takes, keeps and gives up its addresses. Pure.
///
/// The store chooses the holder. The kernel removes an address after `lifetime`, so a process that
/// is killed or stopped loses it without doing anything. The API's address is extended only by a
/// confirmed renewal of the session. One of the pool is extended until the store or the link shows
/// another holder, because two holders for a moment cost less than none for long.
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

    /// What this host knows about an address of the pool, apart from its Lease.
    package struct Offer: Sendable, Hashable {
        /// If a Gateway's port is missing, the host lets others claim first, and hands over.
        package var isComplete: Bool
        /// Whether the Service's status names this host.
        package var isLastHolder: Bool
        /// The hardware addresses of the hosts that may be serving it without a Lease.
        package var peers: Set<String>

        package init(isComplete: Bool = true, isLastHolder: Bool = false, peers: Set<String> = []) {
            self.isComplete = isComplete
            self.isLastHolder = isLastHolder
            self.peers = peers
        }
    }

    package enum Input: Sendable {
        /// The addresses that this host can serve, each with its own hardware address there.
        case wanted([IPAddress: String])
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
        case claim(AddressLease, session: Int64, revision: Int64)
        /// Delete the record if it still has this revision.
        case release(IPAddress, revision: Int64)
        /// Give the address to the interface for `lifetime`.
        case assign(IPAddress)
        /// Tell the neighbours that the address is here.
        case announce(IPAddress)
        case remove(IPAddress)
    }

    private struct Entry: Sendable {
        /// Set while the host waits for the address to be free, in order to claim it.
        var search: Search?
        /// Set while the host takes itself for the holder and the store does not confirm that.
        var rivalSearch: Search?
        var assigned: MonotonicTime?
        /// How many of the next assignments are announced.
        var announcements: Int = 0
        var announced: MonotonicTime = MonotonicTime(nanoseconds: 0)
        /// No further write starts before this.
        var nextWrite: MonotonicTime = MonotonicTime(nanoseconds: 0)
        /// Whether a host of the cluster has announced it, so that it is moving.
        var wasAnnounced: Bool = false
        /// Since when this host could have relieved a holder that hands over.
        var ableSince: MonotonicTime?
    }

    package static let lifetime: Duration = .seconds(2)

    // In milliseconds.
    private static let renewalPause: UInt64 = 250
    private static let confirmationAgeMax: UInt64 = 1_000
    private static let probePause: UInt64 = 100
    private static let writePause: UInt64 = 500
    /// Longer than an address outlives its process. A machine that still answers after that, and is
    /// not a peer, is reported.
    private static let strangerAge: UInt64 = 5_000
    private static let strangerProbePause: UInt64 = 300
    /// Longer than a host needs to leave a silent server. A peer that serves without a Lease for so
    /// long is replaced, because its endpoints grow stale.
    private static let peerAge: UInt64 = 30_000
    /// Longer than the delay between the first and the last host opening a new port.
    private static let handoverAge: UInt64 = 3_000
    private static let rivalProbePause: UInt64 = 200
    /// Longer than a rival needs to hear this host and give way.
    private static let rivalAge: UInt64 = 800
    /// Corrects the neighbours that learnt of another holder during a partition.
    private static let reminderPause: UInt64 = 5_000

    /// These take longer than a move, so that hosts that reach the store come first.
    private static let probesBeforeResuming: Int = 20

    private let scope: AddressLease.Scope
    private let host: String
    private var wanted: [IPAddress: String] = [:]
    private var offers: [IPAddress: Offer] = [:]
    /// Nil until the store has been read.
    private var records: [IPAddress: Record]?
    private var entries: [IPAddress: Entry] = [:]
    private var session: (id: Int64, confirmed: MonotonicTime)?
    private var nextSessionCall: MonotonicTime = MonotonicTime(nanoseconds: 0)
    /// Set anew by each step.
    private var needsSession: Bool = false

    package init(_ scope: AddressLease.Scope, host: String) {
        self.scope = scope
        self.host = host
    }

    /// Whether answers to probes are awaited.
    package var isSearching: Bool {
        entries.values.contains { $0.search != nil || $0.rivalSearch != nil }
    }

    /// When `step` is due again without any input; nil for never.
    package var nextStep: MonotonicTime? {
        var times: [MonotonicTime] = needsSession ? [nextSessionCall] : []
        for entry in entries.values {
            times += [entry.search, entry.rivalSearch].compactMap { $0?.due }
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
            entries[address]?.search?.hear(machine, now: now)
            entries[address]?.rivalSearch?.hear(machine, now: now)
        }
    }

    /// The effects are to be carried out in their order. None may wait for the store.
    package mutating func step(now: MonotonicTime) -> [Effect] {
        var effects: [Effect] = []
        needsSession = false
        let own: [IPAddress] = (records ?? [:]).filter { isOwn($0.value) }.map(\.key)
        for address in Set(wanted.keys).union(entries.keys).union(own).sorted() {
            var entry: Entry = entries[address] ?? Entry()
            serve(&entry, address, records?[address], now, &effects)
            if let records { compete(&entry, address, records[address], now, &effects) }
            let isOver: Bool = wanted[address] == nil && entry.nextWrite <= now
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

    // MARK: The address on the interface

    private func serve(
        _ entry: inout Entry, _ address: IPAddress, _ record: Record?, _ now: MonotonicTime,
        _ effects: inout [Effect]
    ) {
        let holder: String? = record?.lease.answeredBy == nil ? record?.lease.holder : nil
        let mayHold = wanted[address] != nil && holder ?? host == host
        if let assigned = entry.assigned, !mayHold || Self.end(of: assigned) <= now {
            (entry.assigned, entry.rivalSearch) = (nil, nil)
            effects.append(.remove(address))
        }
        guard mayHold else { return entry.rivalSearch = nil }
        if holder == host, record.map(isOwn) == true, let confirmed = session?.confirmed,
            now.milliseconds(since: confirmed) < Self.confirmationAgeMax
        {
            entry.rivalSearch = nil
            let isDue = entry.assigned.map {
                scope == .api ? $0 < confirmed : now.milliseconds(since: $0) >= Self.rivalProbePause
            }
            if isDue != false { assign(&entry, address, now, &effects) }
        } else if scope == .pool,
            entry.assigned != nil || holder == host || offers[address]?.isLastHolder == true
        {
            serveUnconfirmed(&entry, address, now, &effects)
        } else {
            entry.rivalSearch = nil
        }
    }

    /// Keeps the address, or takes it again after a restart, while no other machine answers for it.
    private func serveUnconfirmed(
        _ entry: inout Entry, _ address: IPAddress, _ now: MonotonicTime, _ effects: inout [Effect]
    ) {
        var search = entry.rivalSearch ?? Search(due: now)
        let isDue = search.advance(now: now, pause: Self.rivalProbePause, gap: 4)
        entry.rivalSearch = search
        if isDue { effects.append(.probe(address)) }
        // The rival may lack the store too. So that one of them stays, the lower address waits.
        if entry.assigned != nil, let rival = search.answer, let own = wanted[address],
            rival.machine < own || rival.milliseconds >= Self.rivalAge
        {
            entry.assigned = nil
            effects.append(.remove(address))
        } else if isDue, entry.assigned != nil || search.isSilent(for: Self.probesBeforeResuming) {
            assign(&entry, address, now, &effects)
        }
    }

    private func assign(
        _ entry: inout Entry, _ address: IPAddress, _ now: MonotonicTime, _ effects: inout [Effect]
    ) {
        let hasRival = entry.rivalSearch?.answer != nil
        // Packets get lost, so the announcement is repeated.
        if entry.assigned == nil || hasRival { entry.announcements = 5 }
        entry.assigned = now
        effects.append(.assign(address))
        let reminds =
            scope == .pool && now.milliseconds(since: entry.announced) >= Self.reminderPause
        guard !hasRival, entry.announcements > 0 || reminds else { return }
        (entry.announcements, entry.announced) = (max(0, entry.announcements - 1), now)
        effects.append(.announce(address))
    }

    // MARK: The record in the store

    private mutating func compete(
        _ entry: inout Entry, _ address: IPAddress, _ record: Record?, _ now: MonotonicTime,
        _ effects: inout [Effect]
    ) {
        let isWanted: Bool = wanted[address] != nil
        // A claim that is on its way needs its session.
        if now < entry.nextWrite, session != nil { needsSession = true }
        handOver(&entry, address, isWanted ? record : nil, now, &effects)
        guard let record else {
            guard isWanted else { return entry.search = nil }
            return acquire(&entry, address, over: 0, now, &effects)
        }
        if isWanted, let machine = record.lease.answeredBy,
            scope == .pool && entry.assigned != nil || isPeer(machine, at: address)
        {
            return acquire(&entry, address, over: record.revision, now, &effects)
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
        }
        guard releases else { return }
        // If this write fails, the session's renewals cause further steps, which repeat it.
        needsSession = true
        guard entry.nextWrite <= now else { return }
        entry.nextWrite = now.advanced(milliseconds: Self.writePause)
        entry.search = nil
        effects.append(.release(address, revision: record.revision))
    }

    /// Asks to be relieved while this host lacks a port, and otherwise relieves a host that asks.
    private mutating func handOver(
        _ entry: inout Entry, _ address: IPAddress, _ record: Record?, _ now: MonotonicTime,
        _ effects: inout [Effect]
    ) {
        let isComplete = offers[address]?.isComplete != false
        guard let record, record.lease.answeredBy == nil, record.session != 0,
            record.lease.handsOver == isComplete, isOwn(record) || isComplete
        else { return entry.ableSince = nil }
        needsSession = true
        if !isOwn(record) {
            let since: MonotonicTime = entry.ableSince ?? now
            entry.ableSince = since
            guard now.milliseconds(since: since) >= Self.handoverAge else { return }
        }
        claim(&entry, address, answeredBy: nil, over: record.revision, now, &effects)
    }

    private mutating func claim(
        _ entry: inout Entry, _ address: IPAddress, answeredBy machine: String?,
        over revision: Int64, _ now: MonotonicTime, _ effects: inout [Effect]
    ) {
        needsSession = true
        guard let session, entry.nextWrite <= now else { return }
        entry.nextWrite = now.advanced(milliseconds: Self.writePause)
        let lease = AddressLease(
            scope, address, holder: host, answeredBy: machine,
            handsOver: offers[address]?.isComplete == false)
        effects.append(.claim(lease, session: session.id, revision: revision))
    }

    private mutating func acquire(
        _ entry: inout Entry, _ address: IPAddress, over revision: Int64, _ now: MonotonicTime,
        _ effects: inout [Effect]
    ) {
        var stranger: String?
        let isLasting = entry.search?.answer?.milliseconds ?? 0 >= Self.strangerAge
        let pause = isLasting ? Self.strangerProbePause : Self.probePause
        if entry.assigned != nil {
            // The host that still answers for the address takes it again at once.
            entry.search = nil
        } else if !search(&entry, address, pause: pause, now, &effects) {
            guard let answer = entry.search?.answer else { return }
            stranger = isPeer(answer.machine, at: address) ? nil : answer.machine
            let patience = stranger == nil ? Self.peerAge : Self.strangerAge
            guard answer.milliseconds >= patience else { return }
        }
        claim(&entry, address, answeredBy: stranger, over: revision, now, &effects)
    }

    /// Probes until the search is ended. Returns whether the latest probes went unanswered.
    private func search(
        _ entry: inout Entry, _ address: IPAddress, pause: UInt64, _ now: MonotonicTime,
        _ effects: inout [Effect]
    ) -> Bool {
        // Hosts start at different times, which spreads the addresses over them.
        let delay = UInt64(CRC32C.checksum(address.bytes + host.utf8)) % Self.probePause
        var search: Search = entry.search ?? Search(due: now.advanced(milliseconds: delay))
        let needed: Int =
            (entry.wasAnnounced ? 2 : 5) + (offers[address]?.isComplete == false ? 4 : 0)
        if search.advance(now: now, pause: pause, gap: needed) { effects.append(.probe(address)) }
        entry.search = search
        return search.isSilent(for: needed)
    }

    private func isPeer(_ machine: String, at address: IPAddress) -> Bool {
        offers[address]?.peers.contains(machine) == true
    }

    private static func end(of assigned: MonotonicTime) -> MonotonicTime {
        assigned.advanced(milliseconds: UInt64(lifetime.wholeMilliseconds))
    }
}
