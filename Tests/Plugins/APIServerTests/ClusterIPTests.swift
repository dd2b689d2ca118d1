import Documents
import Testing

@Suite struct ClusterIPTests {
    private let networking = "/apis/networking.k8s.io/v1/"

    private func create(_ cluster: TestCluster, _ name: String, _ spec: String) async
        -> TestCluster.Answer
    {
        await cluster.send(
            "POST", TestCluster.services,
            yaml: "{metadata: {name: \(name)}, spec: {ports: [{port: 1}], \(spec)}}")
    }

    private func replace(_ cluster: TestCluster, _ name: String, _ spec: String) async
        -> TestCluster.Answer
    {
        await cluster.send(
            "PUT", TestCluster.services + "/" + name,
            yaml: "{metadata: {name: \(name)}, spec: {ports: [{port: 1}], \(spec)}}")
    }

    /// The families and how each address begins, or the field that was refused.
    private func outcome(_ answer: TestCluster.Answer) -> String {
        if let field = answer.json.path("details", "causes")?[0]?["field"]?.stringValue {
            return field
        }
        let texts = ["ipFamilies", "clusterIPs"].flatMap {
            answer.json.path("spec", $0)?.elements ?? []
        }
        return texts.map { ($0.stringValue ?? "").prefix(4) }.joined(separator: " ")
    }

    @Test func familiesFollowThePolicyAndTheCluster() async throws {
        let single = try await TestCluster(serviceRange: "10.9.0.0/24")
        let dual = try await TestCluster(serviceRange: "10.9.0.0/24,fd96::/64")
        let (both, prefer) = ("IPv4 IPv6 10.9 fd96", "ipFamilyPolicy: PreferDualStack")
        let cases: [(spec: String, single: String, dual: String)] = [
            ("type: ClusterIP", "IPv4 10.9", "IPv4 10.9"), (prefer, "IPv4 10.9", both),
            ("ipFamilyPolicy: RequireDualStack", "spec.ipFamilyPolicy", both),
            ("ipFamilies: [IPv6]", "spec.ipFamilies[0]", "IPv6 fd96"),
            ("clusterIP: 'fd96::5', \(prefer)", "spec.ipFamilies[0]", "IPv6 IPv4 fd96 10.9"),
            ("clusterIP: 'fd96::5'", "spec.ipFamilies[0]", "spec.clusterIPs"),
            ("clusterIP: 'fd97::5'", "spec.ipFamilies[0]", "spec.clusterIPs"),
            ("clusterIP: None, selector: {a: b}, \(prefer)", "IPv4 None", "IPv4 IPv6 None"),
            ("clusterIP: 10.9.0.5, ipFamilies: [IPv6]", "spec.clusterIPs[0]", "spec.clusterIPs[0]"),
            ("ipFamilies: [IPv4, IPv6]", "spec.ipFamilyPolicy", "spec.ipFamilyPolicy"),
            (
                "clusterIP: 10.9.0.5, clusterIPs: [10.9.0.5, 10.9.0.6], \(prefer)",
                "spec.clusterIPs", "spec.clusterIPs"
            ),
        ]
        for (index, one) in cases.enumerated() {
            let answers = await [
                create(single, "s\(index)", one.spec), create(dual, "s\(index)", one.spec),
            ]
            #expect(answers.map(outcome) == [one.single, one.dual], "\(one.spec)")
        }
    }

    @Test func theSecondAddressComesAndGoesWithThePolicy() async throws {
        let cluster = try await TestCluster(serviceRange: "10.9.0.0/24,fd96::/120")
        let (first, both) = ("clusterIP: 10.9.0.5", "IPv4 IPv6 10.9 fd96")
        #expect(await outcome(create(cluster, "a", first)) == "IPv4 10.9")
        let require = "\(first), ipFamilyPolicy: RequireDualStack"
        let steps: [(String, String)] = [
            ("\(require), clusterIPs: [10.9.0.5, 'fd96::5']", both), ("type: NodePort", both),
            ("\(require), clusterIPs: [10.9.0.5, 'fd96::6']", "spec.clusterIPs[1]"),
            ("\(require), clusterIPs: [10.9.0.5]", "spec.ipFamilyPolicy"),
            ("ipFamilies: [IPv6, IPv4]", "spec.clusterIPs[0]"),
            ("ipFamilyPolicy: SingleStack", "IPv4 10.9"), ("ipFamilyPolicy: PreferDualStack", both),
        ]
        for (spec, expected) in steps {
            #expect(await outcome(replace(cluster, "a", spec)) == expected, "\(spec)")
        }
        #expect(await outcome(create(cluster, "b", "clusterIP: 'fd96::5'")) == "IPv6 fd96")
    }

    @Test func serviceCIDRsAddAddressesAndIPAddressesReserveThem() async throws {
        let cluster = try await TestCluster(serviceRange: "10.9.0.0/28")
        for number in 0..<12 { _ = await create(cluster, "s\(number)", "type: ClusterIP") }
        #expect(await create(cluster, "a", "type: ClusterIP").message.hasSuffix("range is full"))
        for (name, range) in [("a", "10.7.0.0/32"), ("b", "10.8.0.0/30"), ("c", "'::/0'")] {
            let yaml =
                "{metadata: {name: \(name), finalizers: [a.test/b]}, spec: {cidrs: [\(range)]}}"
            #expect(
                await cluster.send("POST", networking + "servicecidrs", yaml: yaml).status == 201)
        }
        let held = "{metadata: {name: 10.8.0.1}, spec: {parentRef: {resource: gates, name: a}}}"
        #expect(await cluster.send("POST", networking + "ipaddresses", yaml: held).status == 201)
        #expect(await create(cluster, "a", "clusterIP: 10.8.0.1").message.hasSuffix("allocated"))
        let added = await create(cluster, "a", "type: ClusterIP")
        #expect(added.json.path("spec", "clusterIP") == "10.8.0.2")
        _ = await cluster.ask("DELETE", networking + "ipaddresses/10.8.0.1")
        _ = await cluster.ask("DELETE", networking + "servicecidrs/b")
        #expect(await create(cluster, "b", "type: ClusterIP").message.hasSuffix("range is full"))
        #expect(await replace(cluster, "a", "type: NodePort").status == 200)
    }
}
