import Raft
import Simulator
import Testing

@Suite struct CoverageTests {
    /// Everything happened once, except what is left out.
    private func coverage(without left: [(fault: FaultKind, role: Role)] = []) -> Coverage {
        var coverage = Coverage()
        for fault in FaultKind.allCases {
            for role in [Role.follower, .leader] {
                let isLeftOut = left.contains { $0.fault == fault && $0.role == role }
                if !isLeftOut { coverage.note(fault, role) }
            }
        }
        for finding in Coverage.Finding.allCases { coverage.noteFound(finding) }
        for reach in Coverage.Reach.allCases { coverage.noteReached(reach, times: 1) }
        return coverage
    }

    @Test func whatStrikesNobody() {
        #expect(coverage().missing == [])
        #expect(coverage(without: [(.kill, .leader)]).missing == ["kill met no leader"])
        // Nobody sends a leader a snapshot.
        #expect(coverage(without: [(.snapshotCut, .leader)]).missing == [])
        let uncut = coverage(without: [(.snapshotCut, .follower)])
        #expect(uncut.missing == ["snapshotCut met nobody"])
    }

    @Test func theTableHasNoRowsOfZeros() {
        var coverage = Coverage()
        coverage.note(.kill, .leader)
        coverage.noteReached(.leaseRead, times: 2)
        let rows = coverage.table.dropFirst().map {
            $0.split(separator: " ").joined(separator: " ")
        }
        #expect(rows == ["kill 0 0 1 0", "reached: leaseRead 2"])
    }

    @Test func whatIsNeverReached() {
        let missing = Coverage().missing
        #expect(missing.contains("no heldAppend") && missing.contains("no resumedSnapshot"))
        #expect(missing.contains("clog met no follower") && missing.contains("clog met no leader"))
    }
}
