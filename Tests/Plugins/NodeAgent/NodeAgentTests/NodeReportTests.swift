import AgentCore
import Documents
import Kinds
import Objects
import Testing

@Suite struct NodeReportTests {
    private func node(ready: JSON = "True", disk: JSON = "False", boot: JSON = "a") -> Object {
        let conditions: JSON = [
            ["type": "DiskPressure", "status": disk], ["type": "Ready", "status": ready],
            ["type": "Foreign", "status": ready],
        ]
        return Object(
            kind: .node,
            json: [
                "metadata": ["name": "n"],
                "status": ["conditions": conditions, "nodeInfo": ["bootID": boot]],
            ])
    }

    @Test func eachChangeOfAConditionIsAnEvent() {
        let cases: [(Object?, Object, [String])] = [
            (nil, node(), ["NodeHasNoDiskPressure", "NodeReady"]),
            (node(), node(), []),
            (node(), node(ready: "False", disk: "True"), ["NodeHasDiskPressure", "NodeNotReady"]),
            (node(ready: "Unknown"), node(boot: "b"), ["Rebooted", "NodeReady"]),
        ]
        for (old, new, reasons) in cases {
            #expect(NodeChanges.between(old, new).map(\.reason) == reasons)
        }
    }

    @Test func aCordonIsToldOnce() {
        var cordoned = node()
        cordoned.spec = ["unschedulable": true]
        var changes = NodeChanges()
        let told = [node(), cordoned, cordoned, node()].map { changes.observe($0).map(\.reason) }
        #expect(told == [[], ["NodeNotSchedulable"], [], ["NodeSchedulable"]])
    }
}
