import Objects
import Planning
import Testing

struct PlanSlotsTests {
    @Test func aTenantGetsOneOfTwoSlots() async throws {
        let slots = PlanSlots(patience: .zero)
        try await slots.acquire(for: "ada")
        await #expect(throws: APIError.self) { try await slots.acquire(for: "ada") }
        try await slots.acquire(for: "bob")
        await #expect(throws: APIError.self) { try await slots.acquire(for: "eve") }
        slots.release(for: "ada")
        try await slots.acquire(for: "eve")
    }

    @Test(.timeLimit(.minutes(1))) func waitingPlansGetTheirTurns() async throws {
        let slots = PlanSlots()
        try await withThrowingTaskGroup(of: Int.self) { group in
            for number in 0..<12 {
                group.addTask {
                    try await slots.acquire(for: "user \(number % 3)")
                    await Task.yield()
                    slots.release(for: "user \(number % 3)")
                    return 1
                }
            }
            var count = 0
            for try await one in group { count += one }
            #expect(count == 12)
        }
    }
}
