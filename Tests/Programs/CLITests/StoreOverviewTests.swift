import Basics
import CLI
import Health
import Raft
import ReplicaCore
import Testing

@Suite struct StoreOverviewTests {
    private static let three = Membership(voters: [1, 2, 3])

    /// Member 1 leads, has committed entry 100, and hears those in `up`.
    private func report(
        _ id: UInt64, _ membership: Membership = three, up: [UInt64] = [1, 2, 3]
    ) -> MemberReport {
        var report = MemberReport()
        (report.memberID, report.leaderID, report.term) = (id, 1, 4)
        (report.commitIndex, report.appliedIndex) = (101 - id, 101 - id)
        (report.revision, report.fileBytes, report.membership) = (50, 2048, membership)
        report.entries = membership.all.map { other in
            var entry = MemberReport.Entry(
                ReplicaMember(
                    id: other, name: "m\(other)", peerHost: "h\(other)", peerPort: 2380,
                    clientURLs: other == 3 ? [] : ["http://h\(other):2379"]))
            entry.isWitness = other == 3
            if id == 1 { (entry.isHeard, entry.matchIndex) = (up.contains(other), 60) }
            return entry
        }
        return report
    }

    private func endpoint(
        _ report: MemberReport, _ peers: [UInt64: MemberSurvey.Answer]? = nil
    ) -> EndpointStatus {
        var endpoint = EndpointStatus(address: "h\(report.memberID):2379")
        (endpoint.clusterID, endpoint.report, endpoint.peers) = (7, report, peers)
        return endpoint
    }

    @Test func aFollowerShowsADeadWitnessWithItsLag() {
        let overview = StoreOverview([
            endpoint(report(2), [1: .report(report(1, up: [2])), 3: .failure("down")])
        ])
        #expect(
            overview.rows.map { $0.joined(separator: "|") } == [
                "ENDPOINT|NAME|MEMBER|ROLE|TERM|INDEX|REVISION|SIZE|KIND|LAG|STATE",
                "h2:2379|m2|2|follower|4|99|50|2 KiB|voter|1|ok",
                "h1:2379|m1|1|leader|4|100|50|2 KiB|voter|0|ok",
                "-|m3|3|unreachable|unknown|unknown|unknown|unknown|witness|40"
                    + "|unreachable: h3:2380: down",
            ])
    }

    @Test func theLeaderVouchesForAMemberWithoutAReport() {
        let answer = MemberSurvey.Answer.failure("cut off from the follower")
        let overview = StoreOverview([endpoint(report(2), [1: .report(report(1)), 3: answer])])
        #expect(overview.summary == "3 of 3 voters working: the store survives 1 more failure")
    }

    @Test func aWitnessAmongOldMembersIsUnknown() {
        var overview = StoreOverview([endpoint(report(2))])
        #expect(overview.unreported.map(\.id) == [1, 3])
        overview.discovered[1] = endpoint(report(1))
        #expect(overview.summary.hasSuffix("survives is unknown, 0 to 1"))
        #expect(overview.rows[3][9] == "unknown")
    }

    @Test func aClientURLThatLeadsToAnotherClusterProvesNothing() {
        var overview = StoreOverview([endpoint(report(1))])
        overview.discovered[2] = endpoint(report(2))
        overview.discovered[2]?.clusterID = 8
        #expect(overview.summary.hasPrefix("1 of 3 voters working, 2 unknown"))
    }

    @Test func aDeposedLeaderDoesNotCount() {
        var deposed = report(2)
        (deposed.leaderID, deposed.term) = (2, 3)
        let overview = StoreOverview([
            endpoint(deposed, [1: .report(report(1)), 3: .report(report(3))])
        ])
        #expect(overview.summary == "2 of 3 voters working: the store survives 0 more failures")
    }

    /// The oracle tries every set of failures on Raft's own rule, also in joint memberships.
    @Test func theFailuresSurvivedAgreeWithRaft() throws {
        var random = SeededRandom(seed: 72)
        for _ in 0..<150 {
            func some() -> [UInt64] { (1...6).filter { $0 == 1 || random.chance(3, in: 4) } }
            let membership = Membership(
                voters: some(), outgoing: random.chance(1, in: 2) ? some() : [], learners: [7])
            let up = some() + [7]
            var survey = MemberSurvey(own: report(1, membership, up: up), answers: [:])
            for id in membership.all.dropFirst() {
                survey.answers[id] =
                    up.contains(id) ? .report(report(id, membership)) : .failure("")
            }
            #expect(try MemberSurvey(decoding: survey.encoded()) == survey)
            let fatal = (0..<64).filter { (lost: Int) in
                !membership.isQuorum { up.contains($0) && (lost >> ($0 - 1)) & 1 == 0 }
            }
            let fewest = try #require(fatal.map(\.nonzeroBitCount).min())
            let summary = StoreOverview([endpoint(survey.own, survey.answers)]).summary
            #expect(summary.contains(fewest == 0 ? "too few" : "survives \(fewest - 1) more"))
        }
    }

    @Test func aReportMayGrowButNotBeCutShort() throws {
        let bytes = report(1).encoded()
        #expect(try MemberReport(decoding: bytes + [1, 2]) == report(1))
        for count in bytes.indices {
            #expect(throws: DecodingFailure.self) {
                try MemberReport(decoding: Bytes(bytes[..<count]))
            }
        }
    }
}
