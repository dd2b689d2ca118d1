import AgentCore
import Documents
import Objects
import Testing

@Suite struct RuntimeHandlingTests {
    @Test(arguments: [
        ("containerd://1.6.20~ds1", true, false), ("containerd://1.7.1", true, false),
        ("containerd://v1.7.24", true, true), ("containerd://1.7.24", false, false),
        ("containerd://2.0.0-rc.1", false, true), ("cri-o://1.33.0", false, true),
        ("process://1", true, false),
    ])
    func `CDI goes by the runtime's version`(runtime: String, isConfigured: Bool, expected: Bool) {
        #expect(
            RuntimeFeatures.resolvesCDI(runtime: runtime, isConfigured: isConfigured) == expected)
    }

    @Test func `A label that would be ignored is named, unless it confines nothing`() {
        var features = RuntimeFeatures()
        func fields(_ options: JSON) -> [String] {
            let pod: Object = PodBuilder.pod(
                "a", more: ["securityContext": ["seLinuxOptions": options]])
            return UnsupportedFields.of(pod, isolation: .containers, features: features)
        }
        #expect(fields(["level": "s0:c1,c2"]).isEmpty)
        features.ignoresSELinux = true
        #expect(fields(["level": "s0:c1,c2"]) == ["spec.securityContext.seLinuxOptions"])
        #expect(fields(["type": "spc_t"]).isEmpty)
    }
}
