import Basics
import Documents
import Kinds
import Objects
import Testing

/// Each shortcut of the rules must agree with the general code.
@Suite struct RuleFastPathTests {
    private func texts(_ pieces: [String], count: Int) -> [String] {
        var random = SeededRandom(seed: 1)
        return (0..<count).map { _ in
            var text = ""
            for _ in 0..<random.next() % 6 { text += pieces.randomElement(using: &random) ?? "" }
            return text
        }
    }

    @Test func names() {
        let long = [62, 252].map { String(repeating: "a", count: $0) }
        for text in texts(long + ["a", "z9", "0", "Z", "-", ".", "_", "/", "é", "{"], count: 900) {
            #expect(NameSyntax.isDNSLabel(text) == NameRules.dnsLabelFaults(text).isEmpty)
            #expect(NameSyntax.isDNSSubdomain(text) == NameRules.dnsSubdomainFaults(text).isEmpty)
            #expect(NameSyntax.isLabelValue(text) == NameRules.labelValueFaults(text).isEmpty)
            #expect(NameSyntax.isQualifiedName(text) == NameRules.qualifiedNameFaults(text).isEmpty)
        }
    }

    @Test func quantities() {
        let numbers = [
            "", "0", "01", "1", "1000", "1024", "1500", "999999999", "1234567891", "1.5",
        ]
        for number in numbers {
            for suffix in ["", "m", "k", "K", "M", "G", "T", "i", "mi", "ki", "Ki", "Mi", "Gi"] {
                let general = try? Quantity.parseGeneral(number + suffix)
                let fast = try? Quantity.parse(number + suffix)
                #expect(fast == general && fast?.notation == general?.notation)
                #expect((try? Quantity.canonicalText(number + suffix)) == general?.canonical)
            }
        }
    }

    @Test func pullPolicies() {
        for image in texts(["a", "b/", "A", ":", ":latest", "/", "@", ".", "-"], count: 1000) {
            let name = image.prefix { $0 != "@" }
            let parts = (name.split(separator: "/").last ?? "").split(separator: ":", maxSplits: 1)
            let repository = String(parts.first ?? "-")
            let tag = parts.dropFirst().first ?? (name == image ? "latest" : "")
            let conditions: [Bool] = [
                tag == "latest", repository == repository.lowercased(), name.first != "/",
                name.first != ".", repository.first?.isLetter == true,
                repository.last?.isLetter == true,
            ]
            var json: JSON = ["spec": ["containers": [["image": .string(image)]]]]
            Strategy.applyDefaults(.pod, &json)
            let policy = json.path("spec", "containers")?[0]?["imagePullPolicy"]?.stringValue
            #expect(policy == (conditions.contains(false) ? "IfNotPresent" : "Always"), "\(image)")
        }
    }

    /// With one number changed, the additions pass through the general rules.
    @Test func admissionAddsValidAndCompleteValues() throws {
        var projection = PodAdditions.tokenProjection
        projection["defaultMode"] = 256
        var tolerations = PodAdditions.tolerations
        for index in tolerations.indices { tolerations[index]["tolerationSeconds"] = 1 }
        let volumes: JSON = [["name": "v", "projected": projection]]
        let json = try pod(
            "serviceAccountName: a, volumes: \(volumes), tolerations: \(JSON.array(tolerations))")
        #expect(json.path("spec", "volumes") == volumes)
        #expect(json.path("spec", "tolerations") == .array(tolerations))
        #expect(Strategy.warnings(.pod, json, old: nil).isEmpty)
    }

    /// An extended resource sends the lists through the general rules.
    @Test(arguments: ["", "cpu: -1,", "cpu: 1,", "cpu: 2, memory: 1,"])
    func resources(requests: String) throws {
        for limits in ["", "cpu: -1,", "cpu: 1,", "memory: 0,", "other: 1,"] {
            let results = try ["", "a.b/c: 1"].map { extra in
                let fields = "resources: {requests: {\(requests)}, limits: {\(limits) \(extra)}}"
                return try rejectedFields { try pod(container: fields) }
            }
            #expect(results[0] == results[1])
        }
    }

    @Test(arguments: 0..<12) func duplicatesInLongLists(repeated: Int) throws {
        let gates = (Array(0..<12) + [repeated]).map { "{name: g\($0)}" }.joined(separator: ",")
        let fields = try rejectedFields { try pod("schedulingGates: [\(gates)]") }
        #expect(fields == ["spec.schedulingGates[12]"])
    }
}
