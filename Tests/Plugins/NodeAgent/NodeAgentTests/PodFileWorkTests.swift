import AgentCore
import Basics
import Glibc
import Host
import PodRuntime
import Testing
import Volumes

struct PodFileWorkTests {
    /// Work that blocks its thread until `open` is called.
    final class Gate: Sendable {
        let entered = Watched(0)
        private let isOpen = Locked(false)

        func open() { isOpen.withLock { $0 = true } }

        func pass() -> Int {
            let number = entered.update { count in
                count += 1
                return count
            }
            while !isOpen.withLock({ $0 }) { usleep(1_000) }
            return number
        }
    }

    let work = PodFileWork()
    let gate = Gate()

    private func timeOut(_ kind: PodFileWork.Kind, pod: String = "a") async {
        var error: RuntimeError?
        do {
            _ = try await work.run("walk", of: pod, kind, within: .milliseconds(5)) { [gate] _ in
                gate.pass()
            }
        } catch let thrown {
            error = thrown as? RuntimeError
        }
        #expect(error?.reason == "Timeout")
        #expect(error?.message.hasPrefix("walk has not ended") == true)
    }

    @Test func workThatHangsHasOneThreadAndHoldsUpNoOtherPod() async throws {
        for pod in 0..<8 {
            for _ in 0..<3 { await timeOut(.harmless, pod: "\(pod)") }
        }
        await gate.entered.wait { $0 >= 8 }
        let other: Int = try await work.run("walk", of: "other") { _ in 7 }
        #expect(other == 7)
        #expect(gate.entered.value == 8)
        gate.open()
    }

    @Test(arguments: [(PodFileWork.Kind.resumable, 1), (.setUp, 2), (.harmless, 2)])
    func onlyResumableWorkAnswersTheNextTry(kind: PodFileWork.Kind, expected: Int) async throws {
        await timeOut(kind)
        gate.open()
        for number in [expected, expected + 1] {
            let found: Int = try await work.run("walk", of: "a", kind) { [gate] _ in gate.pass() }
            #expect(found == number)
        }
    }

    @Test func aCleanUpWaitsForLateSetUpAndSaysSo() async {
        await timeOut(.setUp)
        var warnings: [String] = []
        let wasBusy = await work.finish("a", warningEvery: .milliseconds(5)) { name in
            warnings.append(name)
            gate.open()
        }
        #expect(wasBusy && warnings.first == "walk")
        #expect(await work.finish("a") { _ in } == false)
    }

    @Test func aCleanUpDoesNotWaitForHarmlessWork() async {
        await timeOut(.harmless)
        #expect(await work.finish("a") { Issue.record("waits for \($0)") } == false)
        gate.open()
    }

    @Test func obsoleteWorkIsAskedToStop() async {
        let hasStopped = Watched(false)
        var error: RuntimeError?
        do {
            try await work.run("walk", of: "a", unless: Watched(true)) { isStopped in
                while !isStopped() { usleep(1_000) }
                hasStopped.update { $0 = true }
            }
        } catch let thrown {
            error = thrown as? RuntimeError
        }
        #expect(error?.reason == RuntimeError.interrupted)
        await hasStopped.wait { $0 }
    }

    @Test func aStoppedWalkDoesNotMarkItsRoot() throws {
        let root = String(try HostProgram.runBlocking("mktemp", ["-d"]).outputText.dropLast())
        defer { Files.remove(root) }
        for name in ["a", "b", "c"] { try Files.write([], to: root + "/" + name) }
        func isMarked() throws -> Bool {
            try HostProgram.runBlocking("test", ["-g", root]).status == 0
        }
        var steps = 0
        #expect(throws: FileError.self) {
            try VolumeTree.share(root, with: getgid(), policy: nil) {
                steps += 1
                return steps > 2
            }
        }
        #expect(try !isMarked())
        try VolumeTree.share(root, with: getgid(), policy: "OnRootMismatch")
        #expect(try isMarked())
    }
}
