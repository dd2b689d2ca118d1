import Basics
import Dispatch
import Supervisor
import Testing

struct LogOutputTests {
    @Test func `A line is written when the call returns`() {
        let written: Locked<Bytes> = Locked([])
        let output = LogOutput { line in
            written.withLock { $0 += line }
        } noteLoss: { _ in
            Issue.record("nothing is lost")
        }
        for number in UInt8(1)...50 {
            output.append([number])
            #expect(written.withLock { $0 } == Array(1...number))
        }
    }

    @Test func `Nothing is written once the log is closed, however many threads go on`() {
        let written: Locked<Int> = Locked(0)
        let output = LogOutput { line in
            written.withLock { $0 += line.count }
        } noteLoss: { _ in
            Issue.record("nothing is lost")
        }
        let atClose: Locked<Int> = Locked(0)
        DispatchQueue.concurrentPerform(iterations: 4) { thread in
            for number in 1...2000 {
                output.append([1])
                guard thread == 0, number == 1000 else { continue }
                output.close()
                atClose.withLock { $0 = written.withLock { $0 } }
            }
        }
        output.close()
        #expect(atClose.withLock { $0 } >= 1000)
        #expect(written.withLock { $0 } == atClose.withLock { $0 })
    }

    @Test func `A blocked write holds nobody else up, and later lines are kept or counted`() {
        let (blocked, thaw) = (DispatchSemaphore(value: 0), DispatchSemaphore(value: 0))
        let noted = DispatchSemaphore(value: 0)
        let (written, lost): (Locked<Bytes>, Locked<Int>) = (Locked([]), Locked(0))
        let output = LogOutput { bytes in
            if bytes == [0] {
                blocked.signal()
                thaw.wait()
            }
            let firsts: Bytes = stride(from: 0, to: bytes.count, by: 64 << 10).map { bytes[$0] }
            written.withLock { $0 += firsts }
        } noteLoss: { count in
            lost.withLock { $0 = count }
            noted.signal()
        }
        DispatchQueue(label: "first").async { output.append([0]) }
        blocked.wait()
        for number in UInt8(1)...20 { output.append(Bytes(repeating: number, count: 64 << 10)) }
        #expect(written.withLock { $0.isEmpty })
        thaw.signal()
        #expect(noted.wait(timeout: .now() + .seconds(60)) == .success)
        #expect(written.withLock { $0 } == Array(0...16))
        #expect(lost.withLock { $0 } == 4)
    }
}
