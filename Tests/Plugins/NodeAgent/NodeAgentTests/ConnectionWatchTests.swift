import Basics
import Documents
import NodeAgent
import Testing

struct ConnectionWatchTests {
    /// One step for each ten seconds: `+` connects, `r` is refused, `w` waits for an answer, `i` is
    /// an incoming connection that fails, `0` is a new sandbox, and `.` is nothing.
    private func report(_ script: String) -> JSON? {
        var (watch, sample) = (ConnectionWatch(), ConnectionSample())
        var now = MonotonicTime(nanoseconds: 0)
        for step in "." + script {
            now = now.advanced(milliseconds: 10_000)
            if step == "0" { sample = ConnectionSample() }
            if step == "+" || step == "r" { sample.attempts += 1 }
            if step == "i" || step == "r" { sample.failures += 1 }
            let row = "0: 0500F40A:C001 0900600A:0050 \(step == "w" ? "02" : "01") 0:0"
            sample.unanswered = ConnectionSample.unanswered(in: Bytes(row.utf8))
            watch.record(sample, now: now)
        }
        return watch.report(now: now)
    }

    @Test func failuresThatLastAreReported() {
        #expect(report("++rrrrr")?["failures"]?.intValue == 4)
        #expect(report("r..r..r")?["seconds"]?.intValue == 60)
        #expect(report("wwwww")?["unanswered"]?[0]?["address"]?.stringValue == "10.96.0.9")
    }

    @Test(arguments: ["rrrr", "rrr+rrr", "rrrrr+", "wwwww....", "r....r", "iiiiii", "rrrrr0"])
    func othersAreNot(script: String) { #expect(report(script)?.bytes() == nil) }

    @Test func countersAreFoundByName() {
        let file = Bytes("Ip: A\nIp: 7\nTcp: A B\nTcp: -1 5\n".utf8)
        #expect(ConnectionSample.counters("Tcp:", in: file) == ["A": -1, "B": 5])
    }
}
