import PodRuntime
import Testing

struct PodPausesTests {
    private let pauses = PodPauses()

    /// How often a check that always fails is run. `first` runs within its first run.
    private func runs(first: () -> Void) async -> Int {
        var count = 0
        _ = await pauses.outlasting("a", failed: { $0 }) {
            count += 1
            if count == 1 { first() }
            return true
        }
        return count
    }

    @Test func `A failure counts unless the pod was paused during the check`() async {
        #expect(await runs {} == 1)
        #expect(await runs { pauses.begin(["b"]) } == 1)
        #expect(await runs { pauses.end() } == 1)
        let interrupted = await runs {
            pauses.begin(["a", "b"])
            Task { pauses.end() }
        }
        #expect(interrupted == 2)
        #expect(await runs {} == 1)
    }

    @Test func `Nothing enters a namespace while it is paused`() async {
        let order = Watched<[String]>([])
        pauses.begin(["a"])
        Task {
            await pauses.entering("b") { order.update { $0.append("b") } }
            order.update { $0.append("end") }
            pauses.end()
        }
        await pauses.entering("a") { order.update { $0.append("a") } }
        #expect(order.value == ["b", "end", "a"])
    }

    @Test func `A pause waits for what is entering`() async {
        let step = Watched(0)
        Task {
            await pauses.entering("a") {
                step.update { $0 = 1 }
                await step.wait { $0 == 2 }
                step.update { $0 = 3 }
            }
        }
        await step.wait { $0 == 1 }
        pauses.begin(["a"])
        await pauses.awaitEntries(milliseconds: 1)
        Task { step.update { $0 = 2 } }
        await pauses.awaitEntries(milliseconds: 600_000)
        #expect(step.value == 3)
    }
}
