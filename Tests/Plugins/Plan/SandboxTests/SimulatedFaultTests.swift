import Sandbox
import Testing

struct SimulatedFaultTests {
    @Test func nodesAndPodsHaveTheirOwnFaults() {
        #expect(SimulatedFault(ofNode: "unreachable") == .unreachable)
        #expect(SimulatedFault(ofPod: "unreachable") == nil)
        #expect(SimulatedFault(ofPod: "no-image") == .noImage)
        #expect(SimulatedFault(ofNode: "no-image") == nil)
        #expect(SimulatedFault(ofNode: "not-ready") == SimulatedFault(ofPod: "not-ready"))
    }

    @Test func anExitCodeIsOneByte() {
        for code: Int32 in 0...255 { #expect(SimulatedFault(ofPod: "exit=\(code)") == .exit(code)) }
        for text in [nil, "", "exit", "exit=", "exit=256", "exit=-1", "exit=1 "] {
            #expect(SimulatedFault(ofPod: text) == nil)
        }
    }
}
