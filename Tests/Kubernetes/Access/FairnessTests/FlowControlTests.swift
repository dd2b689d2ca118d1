import Basics
import Fairness
import Identity
import Testing

@Test func `A classification ends with its configuration`() {
    let control = FlowControl()
    let user = UserInfo.serviceAccount(namespace: "shop", name: "web")
    let request = AccessRequest(verb: "get", resource: "pods", namespace: "shop")
    let before = control.classify(user, request)
    #expect(control.isCurrent(before) && control.claim(before) == nil)
    control.configure(DefaultFlows.objects)
    #expect(!control.isCurrent(before))
    #expect(control.claim(control.classify(user, request))?.isSeated == true)
}

@Test func `Long lists take turns while their flow makes progress`() async throws {
    let control = FlowControl()
    control.configure(DefaultFlows.objects)
    let user = UserInfo.serviceAccount(namespace: "shop", name: "web")
    let request = AccessRequest(verb: "list", resource: "pods", namespace: "shop")
    let claims = (0..<80).compactMap { _ in control.claim(user, request) }
    // These leave one place for all the others.
    for claim in claims[..<31] { try await control.beginLongList(claim) }
    let running = Locked(0)
    try await withThrowingDiscardingTaskGroup { group in
        for claim in claims[31...] {
            group.addTask {
                try await control.beginLongList(claim)
                running.withLock { $0 += 1 }
                await Task.yield()
                #expect(running.withLock { $0 } == 1)
                running.withLock { $0 -= 1 }
                control.endLongList(claim)
            }
        }
    }
}
