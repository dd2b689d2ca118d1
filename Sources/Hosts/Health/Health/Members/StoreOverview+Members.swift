import Host
import Raft
import ReplicaCore

/// The state of each member, and of the quorum.
extension StoreOverview {
    /// A row for each named endpoint, and then a row for each other member.
    package var memberRows: [MemberRow] {
        let members: [ReplicaMember] = members
        let asked: [MemberRow] = named.map { endpoint in
            row(endpoint, members.first { isEndpoint(endpoint, of: $0) })
        }
        let others: [MemberRow] = members.filter { namedEndpoint(of: $0) == nil }.map { member in
            let address: Substring? = member.clientURLs.first?.split(separator: "//").last
            return row(
                address.map(String.init), member, report(of: member.id), state(of: member).text)
        }
        return asked + others
    }

    /// The errors and alarms of the named endpoints.
    package var remarks: [String] {
        named.flatMap { endpoint in endpoint.remarks.map { "\(endpoint.address): \($0)" } }
    }

    /// How many more failures the store survives, in one sentence.
    package var summary: String {
        guard let membership = newest?.membership, !membership.voters.isEmpty else {
            return "the members are unknown, and so is how many more failures the store survives"
        }
        let voters: [ReplicaMember] = members.filter { membership.isVoter($0.id) }
        let ofAll: String = "of \(counted(voters.count, "voter"))"
        guard leaderID != nil else {
            let answering: Int = voters.count { report(of: $0.id) != nil }
            return "no quorum: \(answering) \(ofAll) answered, and none has a leader;"
                + " if a majority is lost for good, see docs/runbooks/lost-quorum.md"
        }
        let working: [UInt64] = voters.filter { state(of: $0).verdict == .working }.map(\.id)
        let unsure: [UInt64] = voters.filter { state(of: $0).verdict == .unknown }.map(\.id)
        let least: Int = max(0, membership.spareVoters(among: working))
        let most: Int = membership.spareVoters(among: working + unsure)
        let count: String =
            "\(working.count) \(ofAll) working"
            + (unsure.isEmpty ? "" : ", \(unsure.count) unknown")
        if most < 0 { return "\(count): too few for a quorum" }
        guard least == most else {
            return "\(count): how many more failures the store survives is unknown,"
                + " \(least) to \(most)"
        }
        return "\(count): the store survives \(counted(least, "more failure"))"
    }

    private func row(_ endpoint: EndpointStatus, _ member: ReplicaMember?) -> MemberRow {
        guard let report = endpoint.report else {
            let failure: String = endpoint.failure ?? ""
            let word: String = endpoint.isRefused ? "refused" : "unreachable"
            return row(
                endpoint.address, member, nil,
                endpoint.isOutOfService ? failure : "\(word): \(failure)")
        }
        let stray: String =
            endpoint.clusterID == clusterID ? "no longer a member" : "of another cluster"
        return row(
            endpoint.address, member, report,
            member.map { state(of: $0).text } ?? endpoint.failure ?? stray)
    }

    private func row(
        _ address: String?, _ member: ReplicaMember?, _ report: MemberReport?, _ state: String
    ) -> MemberRow {
        let own: ReplicaMember? =
            member ?? report?.entries.map(\.member).first { $0.id == report?.memberID }
        let withData: MemberReport? = report?.revision == 0 ? nil : report
        let silent: String? = state.hasPrefix("unreachable") ? "unreachable" : nil
        return MemberRow(
            endpoint: address, name: own.map { $0.name.isEmpty ? $0.peerAddress : $0.name },
            id: (own?.id ?? report?.memberID).map { String($0, radix: 16) },
            role: report.map(Self.role) ?? silent, term: report?.term, index: report?.appliedIndex,
            revision: withData?.revision, bytes: withData?.fileBytes,
            kind: member.map { kind(of: $0.id) }, lag: member.flatMap { lag(of: $0.id) },
            state: state)
    }

    private static func role(_ report: MemberReport) -> String? {
        if report.leaderID == 0 { return "no leader" }
        if report.leaderID == report.memberID { return "leader" }
        let isBlank: Bool = report.revision == 0 && report.entries.isEmpty
        if report.membership.learners.contains(report.memberID) { return "learner" }
        return isBlank ? nil : "follower"
    }

    private func kind(of id: UInt64) -> String {
        guard newest?.membership.isVoter(id) == true else { return "learner" }
        return entries(id).contains(where: \.isWitness) ? "witness" : "voter"
    }
}

extension Membership {
    /// How many of the `working` voters may fail, whichever they are, and still leave a quorum.
    /// Negative if they are no quorum now.
    fileprivate func spareVoters(among working: [UInt64]) -> Int {
        func spare(_ half: [UInt64]) -> Int {
            half.count(where: working.contains) - (half.count / 2 + 1)
        }
        return isJoint ? min(spare(voters), spare(outgoing)) : spare(voters)
    }
}
