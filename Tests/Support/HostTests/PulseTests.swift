import Basics
import Glibc
import Host
import Testing

@Suite(.timeLimit(.minutes(5))) struct PulseTests {
    private let pulse = Pulse.deadlines
    private let never = MonotonicTime(nanoseconds: .max)

    @Test func `A beat is never further away than a plain sleep would be`() {
        var random = SeededRandom(seed: 1)
        for _ in 0..<1_000 {
            let period = UInt64.random(in: 1...10, using: &random)
            let now = MonotonicTime(
                nanoseconds: UInt64.random(in: 0...100, using: &random) * 500_000)
            let beat = Pulse.beat(ofMilliseconds: period, after: now)
            #expect(now < beat && beat <= now.advanced(milliseconds: period))
            #expect(beat.nanoseconds % (period * 1_000_000) == 0)
        }
        #expect(Pulse.beat(ofMilliseconds: .max) == never)
        #expect(Pulse.beat(ofMilliseconds: 0, after: never) == never)
    }

    @Test(arguments: [UInt64(1), 2, 3])
    func `Alarms run in sorted order, never early, unless cancelled`(seed: UInt64) async {
        let start = MonotonicTime.now()
        let ran = Locked<[Int]>([])
        let kept = Locked<[(MonotonicTime, Int)]>([])
        await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
            // On the thread itself, so that none runs before all are there.
            pulse.schedule(at: start) {
                var random = SeededRandom(seed: seed)
                let alarms = (0..<300).map { number in
                    let time = start.advanced(milliseconds: .random(in: 0..<30, using: &random))
                    return pulse.schedule(at: time) {
                        ran.withLock { $0.append(time <= .now() ? number : -1) }
                    }
                }
                for (number, alarm) in alarms.enumerated() {
                    if Bool.random(using: &random) {
                        pulse.cancel(alarm)
                    } else {
                        kept.withLock { $0.append((alarm.time, number)) }
                    }
                }
                pulse.schedule(at: start.advanced(milliseconds: 30)) { done.resume() }
            }
        }
        let expected = kept.withLock { $0 }.sorted { $0 < $1 }.map(\.1)
        #expect(ran.withLock { $0 } == expected)
    }

    @Test func `An earlier alarm ends the wait for a later one`() async {
        let late = pulse.schedule(at: never) {}
        #expect(await pulse.nextBeat(ofMilliseconds: 5))
        #expect(pulse.cancel(late))
        #expect(!pulse.cancel(late))
    }

    @Test func `Cancellation ends a sleep whenever it comes`() async {
        for turns in 0..<200 {
            let task = Task { await pulse.sleep(until: never) }
            for _ in 0..<turns % 4 { await Task.yield() }
            task.cancel()
            #expect(await !task.value)
        }
    }

    @Test func `A sleep of a length lasts that long, and throws if it is cancelled`() async throws {
        let start = MonotonicTime.now()
        try await pulse.sleep(milliseconds: 5)
        #expect(MonotonicTime.now().milliseconds(since: start) >= 5)
        let task = Task { try await pulse.sleep(milliseconds: .max) }
        task.cancel()
        await #expect(throws: CancellationError.self) { try await task.value }
    }

    @Test func `A poll runs on the pulse's thread, and its task leaves it afterwards`() async {
        let own: pthread_t = await withCheckedContinuation { continuation in
            pulse.schedule(at: .now()) { continuation.resume(returning: pthread_self()) }
        }
        var threads: [pthread_t] = []
        let isDone = await pulse.poll(everyMilliseconds: 1) {
            threads.append(currentThread())
            return threads.count == 3
        }
        #expect(currentThread() != own)
        #expect(isDone && threads == [own, own, own])
    }

    private func currentThread() -> pthread_t { pthread_self() }
}
