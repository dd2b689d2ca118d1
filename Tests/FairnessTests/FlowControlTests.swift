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
