import Basics
package import ReplicaCore

/// Judges every member of a store by what its endpoints said. It does no IO.
package struct StoreOverview {
    /// Whether a quorum can count on a member.
    enum Verdict {
        case working, failed, unknown
    }

    /// The endpoints that the user named, in that order.
    package let named: [EndpointStatus]
    /// The answers at the client URLs of `unreported` members, by member.
    package var discovered: [UInt64: EndpointStatus] = [:]
    /// That of the first endpoint that answered.
    let clusterID: UInt64?

    package init(_ named: [EndpointStatus]) {
        self.named = named
        clusterID = named.first { $0.report != nil }?.clusterID
    }

    private var sources: [EndpointStatus] {
        (named + discovered.sorted { $0.key < $1.key }.map(\.value))
            .filter { $0.clusterID == clusterID }
    }

    private var reports: [MemberReport] {
        sources.compactMap(\.report) + relayedReports
    }

    private var relayedReports: [MemberReport] {
        sources.flatMap { ($0.peers ?? [:]).sorted { $0.key < $1.key } }.compactMap(\.value.report)
    }

    /// Whom a member follows in the newest term; one that was deposed may not know it yet.
    var leaderID: UInt64? {
        let following: [MemberReport] = reports.filter { $0.leaderID != 0 }
        return following.max { $0.term < $1.term }?.leaderID
    }

    private var leader: MemberReport? {
        leaderID.flatMap(report).flatMap { $0.leaderID == $0.memberID ? $0 : nil }
    }

    /// The report with the newest list of members.
    var newest: MemberReport? {
        reports.filter { !$0.entries.isEmpty }.max { $0.appliedIndex < $1.appliedIndex }
    }

    /// By name. Client URLs are not stored, so only some members may know them.
    var members: [ReplicaMember] {
        (newest?.entries ?? []).map { entry in
            entries(entry.member.id).map(\.member).first { !$0.clientURLs.isEmpty } ?? entry.member
        }.sorted { ($0.name, $0.id) < ($1.name, $1.id) }
    }

    /// The members whose own client port may say more.
    package var unreported: [ReplicaMember] {
        members.filter { report(of: $0.id) == nil && namedEndpoint(of: $0) == nil }
    }

    func entries(_ id: UInt64) -> [MemberReport.Entry] {
        reports.flatMap(\.entries).filter { $0.member.id == id }
    }

    func report(of id: UInt64) -> MemberReport? {
        sources.compactMap(\.report).first { $0.memberID == id }
            ?? sources.compactMap { $0.peers?[id]?.report }.first
    }

    /// An endpoint that gives no id is recognized by its address.
    func isEndpoint(_ endpoint: EndpointStatus, of member: ReplicaMember) -> Bool {
        guard let id = endpoint.report?.memberID, id != 0 else {
            return member.clientURLs.contains { $0.hasSuffix("//" + endpoint.address) }
        }
        return id == member.id && endpoint.clusterID == clusterID
    }

    func namedEndpoint(of member: ReplicaMember) -> EndpointStatus? {
        named.first { isEndpoint($0, of: member) }
    }

    /// Nil if the leader cannot say how its followers are.
    private func leadersEntry(_ id: UInt64) -> MemberReport.Entry? {
        let native: [MemberReport] =
            sources.filter { $0.peers != nil }.compactMap(\.report) + relayedReports
        return native.first { $0.memberID == leaderID && $0.leaderID == leaderID }?
            .entries.first { $0.member.id == id && id != leaderID }
    }

    /// Committed entries that the member has not applied or, if it gave no report, acknowledged.
    func lag(of id: UInt64) -> UInt64? {
        let match: UInt64 = leadersEntry(id)?.matchIndex ?? 0
        guard let index = report(of: id)?.appliedIndex ?? (match > 0 ? match : nil) else {
            return nil
        }
        return leader?.commitIndex.saturatingSubtract(index)
    }

    func state(of member: ReplicaMember) -> (verdict: Verdict, text: String) {
        let isHeard: Bool? = leadersEntry(member.id)?.isHeard
        if leadersEntry(member.id)?.isStalled == true, report(of: member.id)?.problem ?? "" == "" {
            return (.failed, "stalled: it answers the leader, but stores no entries")
        }
        if let report = report(of: member.id) {
            if !report.problem.isEmpty { return (.failed, report.problem) }
            if report.leaderID != leaderID { return (.failed, "follows no current leader") }
            return isHeard == false ? (.failed, "the leader does not hear it") : (.working, "ok")
        }
        let endpoint: EndpointStatus? = namedEndpoint(of: member) ?? discovered[member.id]
        if let endpoint, endpoint.isOutOfService { return (.failed, endpoint.failure ?? "") }
        if isHeard == true { return (.working, "ok, says the leader") }
        let answers: [MemberSurvey.Answer] = sources.compactMap { $0.peers?[member.id] }
        if case .failure(let reason)? = answers.first {
            return (.failed, "unreachable: \(member.peerAddress): \(reason)")
        }
        guard let failure = endpoint?.failure else {
            return (.unknown, "unknown: it has no client URL that leads to it from here")
        }
        // A firewall or a certificate may keep this client from a member that works.
        return endpoint?.isConnectionRefused == true
            ? (.failed, "unreachable: \(failure)") : (.unknown, "unknown: \(failure)")
    }
}

extension MemberSurvey.Answer {
    fileprivate var report: MemberReport? {
        if case .report(let report) = self { report } else { nil }
    }
}
