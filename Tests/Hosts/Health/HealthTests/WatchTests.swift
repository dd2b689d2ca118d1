import Basics
import Health
import PluginParameters
import Testing

struct WatchTests {
    private func time(_ second: Int) -> MonotonicTime {
        MonotonicTime(nanoseconds: UInt64(second) * 1_000_000_000)
    }

    /// The seconds at which the path counts as blocked, with rounds as far apart as a host's.
    private func blocked(phase: Int, answers: (Int) -> Bool, lives: (Int) -> Bool) -> [Int] {
        var watch = PathWatch()
        var (heartbeat, due): (Int64, Int) = (0, phase / 10)
        return (0..<300).filter { second in
            if second % 10 == phase % 10, lives(second) { heartbeat += 1 }
            if second == due {
                watch.record(isAnswered: answers(second), heartbeat: heartbeat, now: time(second))
                due += watch.isFailing ? 3 : 10
            }
            return watch.isBlocked
        }
    }

    @Test func `A block shows within 45 seconds and ends within one round`() throws {
        for phase in 0..<100 {
            let seconds = blocked(
                phase: phase, answers: { !(50..<200).contains($0) }, lives: { _ in true })
            let (first, last) = (try #require(seconds.first), try #require(seconds.last))
            #expect((68...95).contains(first) && (199...202).contains(last))
            #expect(seconds == Array(first...last))
        }
    }

    @Test(arguments: [1, 10, 15, 25, 45, 200])
    func `A host that is down and takes a while to route is no blocked path`(down: Int) {
        for phase in 0..<100 {
            let seconds = blocked(
                phase: phase, answers: { !(50..<62 + down).contains($0) },
                lives: { !(50..<50 + down).contains($0) })
            #expect(seconds.isEmpty)
        }
    }

    @Test func `Every node is probed equally often, and never by itself`() {
        for count in 1...60 {
            var probed = [Int](repeating: 0, count: count)
            for own in 0..<count {
                let sample = Set(ProbePeer.sample(for: own, among: count))
                #expect(!sample.contains(own))
                for index in sample { probed[index] += 1 }
            }
            #expect(Set(probed) == [min(8, count - 1)])
        }
    }

    @Test func `The message names each mode's traffic, or the MTU`() {
        var paths = PeerPaths()
        func fail(_ seconds: Range<Int>, passesSmall: Bool) {
            for second in seconds {
                let result = PeerPaths.Result(
                    heartbeat: Int64(second), passesSmall: passesSmall, passesFullSize: false)
                paths.record(["b": result], now: time(second))
            }
        }
        fail(0..<30, passesSmall: false)
        #expect(paths.problem(mode: .vxlan, port: 8472)?.contains("8472 (VXLAN)") == true)
        #expect(paths.problem(mode: .wireguard, port: 51821)?.contains("51821 (Wire") == true)
        #expect(paths.problem(mode: .direct, port: nil)?.contains("pod addresses") == true)
        fail(30..<31, passesSmall: true)
        #expect(paths.problem(mode: .direct, port: nil) == nil)
        fail(31..<60, passesSmall: true)
        #expect(paths.problem(mode: .direct, port: nil)?.contains("smaller MTU") == true)
        paths.record([:], now: time(60))
        #expect(paths.problem(mode: .direct, port: nil) == nil)
    }

    @Test func `A clock is wrong if it differs from most servers twice`() {
        var watch = ClockWatch()
        func problem(_ times: Int64..., delay: Int64 = 0) -> String? {
            watch.record(
                times.map {
                    ClockWatch.Reading(
                        server: "s", time: WallTime(seconds: $0), sent: WallTime(seconds: 100),
                        received: WallTime(seconds: 100 + delay))
                })
            return watch.problem
        }
        for _ in 1...3 { #expect(problem(100, 900) == nil && problem(130, delay: 60) == nil) }
        #expect(problem(160, 160) == nil)
        let behind = "its clock is about 60 seconds behind that of s"
        #expect([problem(160), problem(163), problem(158)] == [behind, behind, behind])
        #expect(problem(94) == "its clock is about 6 seconds ahead of that of s")
        #expect(problem(95) != nil && problem(99) == nil)
    }
}
