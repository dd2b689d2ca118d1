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
        pauses.begin(["a", "b"])
        #expect(await runs { pauses.end() } == 2)
        #expect(await runs {} == 1)
    }

    @Test func `The check waits for the end of the pause`() async {
        pauses.begin(["a"])
        #expect(await runs { Task { pauses.end() } } == 2)
    }
}
