import Basics
import HostFiles
import Joining
import Testing
import Views

struct NodeMarksTests {
    private func texts(_ node: CoreV1.Node) -> Set<String> {
        Set(node.spec.taints.map { "\($0.key)=\($0.value):\($0.effect)" })
    }

    @Test func onlyChangedLabelsReachTheNode() {
        var (marks, node) = (NodeMarks(uid: "1"), CoreV1.Node())
        marks.setLabels(["same": "1", "changed": "1", "dropped": "1"], on: &node)
        node.metadata.labels["same"] = "edited"
        node.metadata.labels["other"] = "1"
        marks.setLabels(["same": "1", "changed": "2", "new": ""], on: &node)
        #expect(
            node.metadata.labels == ["same": "edited", "changed": "2", "new": "", "other": "1"])
    }

    @Test(arguments: 1...50 as ClosedRange<UInt64>)
    func taintsFollowTheHostAndSpareTheAdministrators(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var (marks, node) = (NodeMarks(uid: "1"), CoreV1.Node())
        var own = CoreV1.Taint()
        (own.key, own.value, own.effect) = ("a", "1", "NoSchedule")
        node.spec.taints = [own]
        for _ in 0..<10 {
            let wanted = ["a", "b", "c"].compactMap { key in
                random.chance(1, in: 3) ? nil : "\(key)=\(random.below(2)):NoSchedule"
            }
            _ = marks.setTaints(wanted.compactMap { NodeTaint($0) }, on: &node)
            let expected = wanted.filter { !$0.hasPrefix("a") } + ["a=1:NoSchedule"]
            #expect(texts(node) == Set(expected) && node.spec.taints.count == expected.count)
        }
    }

    @Test func aTaintThatWasLiftedStaysAway() {
        let taints = ["a:NoSchedule", "b=1:NoSchedule"].compactMap { NodeTaint($0) }
        var (marks, node) = (NodeMarks(uid: "1", taints: [taints[0]]), CoreV1.Node())
        #expect(marks.setTaints(taints, on: &node).isEmpty)
        #expect(texts(node) == ["b=1:NoSchedule"])
    }
}
