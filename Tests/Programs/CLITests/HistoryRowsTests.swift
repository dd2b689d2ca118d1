import CLI
import Documents
import Testing

struct HistoryRowsTests {
    private func write(_ revision: Int64, by user: String, _ paths: String...) -> JSON {
        [
            "revision": .integer(revision), "user": .string(user), "operation": "updated",
            "controller": .bool(user.hasSuffix("controller")),
            "fields": .array(paths.map { ["path": .string($0)] }),
        ]
    }

    @Test func onlyControllersStatusWritesAreFolded() {
        let changes = [
            write(1, by: "a-controller", "status.replicas"),
            write(2, by: "system:serviceaccount:a:operator", "status"),
            write(3, by: "ada", "status.replicas"), write(4, by: "a-controller", "status.ready"),
            write(5, by: "a-controller", "spec.replicas", "status.a", "status.b"),
        ]
        #expect(
            HistoryRows.rows(changes, foldsStatus: true).map { "\($0[0]) \($0[2]): \($0[4])" } == [
                "1-2 2 controllers: status (2 writes)", "3 ada: status.replicas",
                "4 a-controller: status", "5 a-controller: spec.replicas, status",
            ])
        #expect(HistoryRows.rows(changes, foldsStatus: false).map { $0[0] }.joined() == "12345")
    }
}
