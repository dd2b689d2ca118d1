import Basics
import Health
import NetworkFaults
import Testing

struct NetworkFaultsTests {
    private func route(_ namespace: String, _ name: String, _ text: String = "502") -> NetworkFault
    {
        let subject = NetworkFault.Subject(kind: "Ingress", namespace: namespace, name: name)
        return NetworkFault(.routes, reason: "Failing", subjects: [subject], message: text)
    }

    /// The seconds at which the Node would be written, and the reasons that it then lists.
    private func writes(_ reading: (Int32) -> NetworkReportFile.Reading) -> [Int32: [String]] {
        let start = MonotonicTime(nanoseconds: 0)
        var watch = NetworkWatch(now: start)
        var found: [Int32: [String]] = [:]
        for second in Int32(0)..<100 {
            let before = watch.lists
            watch.record(
                reading(second), now: start.advanced(milliseconds: 1_000 * UInt64(second)),
                wall: WallTime(seconds: Int64(second)))
            if watch.lists != before {
                found[second] = watch.lists.values.flatMap(\.faults).map(\.reason)
            }
        }
        return found
    }

    @Test func `The agent's faults hide none of the network process`() {
        let start = MonotonicTime(nanoseconds: 0)
        var watch = NetworkWatch(now: start)
        let own = [NetworkFault(.host, reason: "RepairFailed", message: "no bridge")]
        #expect(watch.merged(with: []).isEmpty)
        #expect(watch.merged(with: own)[.host] == FaultList(.host, of: own))
        watch.record(.absent, now: start.advanced(milliseconds: 60_000), wall: WallTime(seconds: 1))
        let reasons = watch.merged(with: own)[.host]?.faults.map(\.reason)
        #expect(reasons == ["RepairFailed", "NetworkProcessDown"])
    }

    @Test(arguments: 1...40 as ClosedRange<UInt64>)
    func `Any faults make a bounded list that reads back the same`(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        let parts = ["a", " ", "\n", "\r\n", "/", ",", "\u{301}", "é", "\u{1B}", "and 3 more", "-"]
        func text() -> String {
            (0..<random.next() % (seed % 2 == 0 ? 4 : 400)).map { _ in
                parts[Int(random.next() % 11)]
            }.joined()
        }
        let faults = (0..<seed).map { route(text(), "\($0)." + text(), text()) }
        let list = FaultList(.routes, of: faults)
        #expect(list.faults.count + list.omitted == faults.count)
        #expect(list.text.utf8.count < 8_250 && !list.text.utf8.contains(0x1B))
        #expect(FaultList(.routes, text: list.text) == list)
        #expect(FaultList(.routes, of: faults.reversed() + faults) == list)
    }

    @Test func `One namespace cannot crowd out another`() {
        let list = FaultList(.routes, of: (0..<999).map { route("a", "\($0)") } + [route("z", "z")])
        #expect(list.omitted > 0 && list.faults.contains(route("z", "z")))
    }

    @Test func `A fault keeps its start, and repeating it is no change`() {
        let board = FaultBoard()
        for (second, text) in [(1, "502"), (2, "502"), (3, "503")] as [(Int64, String)] {
            board.set([route("a", "b", text)], from: "one", now: WallTime(seconds: second))
        }
        board.set([], from: "other")
        #expect(board.version == 2 && board.faults.map(\.since.seconds) == [1])
    }

    @Test func `A slow start and a restart write nothing`() {
        let found = writes {
            $0 < 40 || (60..<68).contains($0) ? .absent : .running(pid: $0 / 60, NetworkReport([]))
        }
        #expect(found.isEmpty)
    }

    @Test func `A dead process's faults give way to its death`() {
        let failing = NetworkReport([route("a", "b")])
        let found = writes {
            if $0 <= 10 { return .running(pid: 1, failing) }
            return $0 < 50 ? .absent : .running(pid: 2, NetworkReport([]))
        }
        #expect(found == [3: ["Failing"], 25: ["NetworkProcessDown"], 53: []])
    }

    @Test func `A crash loop counts as down`() {
        #expect(writes { .running(pid: $0 / 2, NetworkReport([])) } == [60: ["NetworkProcessDown"]])
    }

    @Test func `Flapping routes cost one write in five seconds`() {
        #expect(writes { .running(pid: 1, NetworkReport([route("a", "\($0)")])) }.count == 20)
    }
}
